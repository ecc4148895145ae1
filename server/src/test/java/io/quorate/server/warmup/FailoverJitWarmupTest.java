package io.quorate.server.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.server.security.TransportSecurity;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class FailoverJitWarmupTest {
  @TempDir Path directory;

  @Test
  void resumesAfterAnInterruptionAndLeavesNoFilesOrThreads() {
    var before = threads();
    var warmupDirectory = directory.resolve("warm-up");
    // The second check while the group exists postpones the warm-up.
    var checks = new AtomicInteger();
    BooleanSupplier useful = () -> !Files.exists(warmupDirectory) || checks.incrementAndGet() != 2;
    try (var warmup =
        new FailoverJitWarmup(
            warmupDirectory,
            TransportSecurity.DISABLED,
            _ -> {},
            Duration.ZERO,
            Duration.ZERO,
            useful)) {
      Awaitility.await().atMost(Duration.ofMinutes(3)).until(warmup::isCompleted);
      assertEquals(FailoverJitWarmup.ELECTIONS + 1, checks.get());
      assertFalse(Files.exists(warmupDirectory));
    }
    Awaitility.await()
        .untilAsserted(
            () -> {
              var left = threads();
              left.removeAll(before);
              assertEquals(Set.of(), left, "leaked threads");
            });
  }

  /** Returns the names of the live threads that the JIT warm-up could have leaked. */
  private static Set<String> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.contains("@group") || name.startsWith("quorate-"))
        .collect(Collectors.toSet());
  }

  @Test
  void stopsOnCloseAndDeletesItsDirectory() {
    var warmupDirectory = directory.resolve("warm-up");
    var warmup =
        new FailoverJitWarmup(
            warmupDirectory,
            TransportSecurity.DISABLED,
            _ -> {},
            Duration.ZERO,
            Duration.ZERO,
            () -> true);
    Awaitility.await().until(() -> Files.exists(warmupDirectory));
    warmup.close();
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !Files.exists(warmupDirectory));
    assertFalse(warmup.isCompleted());
  }

  @Test
  void doesNothingIfNotUseful() {
    var warmupDirectory = directory.resolve("warm-up");
    var warmup =
        new FailoverJitWarmup(
            warmupDirectory,
            TransportSecurity.DISABLED,
            _ -> {},
            Duration.ZERO,
            Duration.ZERO,
            () -> false);
    warmup.close();
    assertFalse(Files.exists(warmupDirectory));
    assertFalse(warmup.isCompleted());
  }
}
