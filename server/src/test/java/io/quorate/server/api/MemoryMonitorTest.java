package io.quorate.server.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryMonitorTest {
  private static final long UNLIMITED = Long.MAX_VALUE;

  private final MemoryMonitor monitor = new MemoryMonitor();

  @Test
  void reportsNoPressureWithinTheLimits() {
    assertFalse(monitor.isUnderPressure());
    monitor.enable(UNLIMITED, UNLIMITED);
    assertFalse(monitor.isUnderPressure());
  }

  @Test
  @Tag("integration") // needs Linux
  void reportsPressureAboveTheResidentLimit() {
    monitor.enable(UNLIMITED, MemoryMonitor.residentBytes() / 2);
    assertTrue(monitor.isUnderPressure());
  }

  @ParameterizedTest
  @CsvSource({"-Xmx32m, true", "-XX:MaxDirectMemorySize=32m, true", "-Xmx64m, false"})
  void comparesDirectMemoryWithTheLimitOfTheJvm(String option, String pressure) throws Exception {
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var classPath = System.getProperty("java.class.path");
    var process =
        new ProcessBuilder(java, option, "-cp", classPath, DirectAllocation.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (var output = process.inputReader()) {
      assertEquals(pressure, output.readLine());
    }
  }

  /** Allocates 29 MiB of direct memory, and prints whether the process is under pressure. */
  static final class DirectAllocation {
    private DirectAllocation() {}

    public static void main(String[] arguments) {
      var buffer = ByteBuffer.allocateDirect(29 << 20);
      try {
        var monitor = new MemoryMonitor();
        monitor.enable(UNLIMITED, UNLIMITED);
        System.out.println(monitor.isUnderPressure());
      } finally {
        Reference.reachabilityFence(buffer);
      }
    }
  }
}
