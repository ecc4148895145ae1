package io.quorate.server.health;

import static java.time.Duration.ofMillis;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.proto.v1.HealthFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskProbeTest {
  private static final Duration TIMEOUT = ofMillis(200);

  private final Phaser disk = new Phaser(1);
  private final AtomicInteger writes = new AtomicInteger();
  private volatile Duration latency = Duration.ZERO;
  private volatile boolean hangs;
  private volatile boolean fails;
  private volatile boolean hanging;

  private void write() throws IOException {
    if (hangs) {
      hanging = true;
      disk.awaitAdvance(0);
      hanging = false;
    }
    Uninterruptibles.sleepUninterruptibly(latency);
    writes.incrementAndGet();
    if (fails) {
      throw new IOException("EIO");
    }
  }

  private static String reason(DiskProbe probe) {
    return probe.fault().map(HealthFault::getReason).orElse("");
  }

  private static void checkUntil(DiskProbe probe, BooleanSupplier condition) {
    await()
        .pollInterval(ofMillis(10))
        .until(() -> {
          probe.check(TIMEOUT);
          return condition.getAsBoolean();
        });
  }

  @Test
  void detectsAHangingWriteAndItsRecovery() {
    try (var probe = new DiskProbe(this::write, TIMEOUT)) {
      hangs = true;
      checkUntil(probe, () -> reason(probe).contains("hanging"));
      assertFalse(probe.acceptsWrites());
      hangs = false;
      disk.arrive();
      checkUntil(probe, () -> probe.fault().isEmpty());
      assertTrue(probe.acceptsWrites());
    }
  }

  @Test
  void aSlowDiskStaysFaultyBetweenItsWrites() {
    latency = ofMillis(240);
    try (var probe = new DiskProbe(this::write, TIMEOUT)) {
      checkUntil(probe, () -> reason(probe).contains("the disk is slow"));
      latency = ofMillis(150);
      int before = writes.get();
      checkUntil(
          probe,
          () -> {
            assertTrue(probe.fault().isPresent());
            return writes.get() > before + 2;
          });
      latency = Duration.ZERO;
      checkUntil(probe, () -> probe.fault().isEmpty());
    }
  }

  @Test
  void doesNotCountAPauseOfTheProcess() {
    latency = ofMillis(240);
    try (var probe = new DiskProbe(this::write, TIMEOUT)) {
      await().until(() -> writes.get() > 0);
      probe.check(ofMillis(40));
      assertEquals("", reason(probe));
    }
  }

  @Test
  void closingWaitsForAWriteInProgress() throws InterruptedException {
    hangs = true;
    var probe = new DiskProbe(this::write, Duration.ofMinutes(1));
    await().until(() -> hanging);
    Thread closer = Thread.ofPlatform().start(probe::close);
    await().until(() -> closer.getState() == Thread.State.TIMED_WAITING);
    disk.arrive();
    closer.join();
    assertFalse(hanging);
  }

  @Test
  void closingDoesNotWaitForAHangingWrite() {
    hangs = true;
    var probe = new DiskProbe(this::write, TIMEOUT);
    checkUntil(probe, () -> !probe.acceptsWrites());
    probe.close();
    disk.arrive();
  }

  @Test
  void detectsAFailingDiskAndItsRecovery() {
    try (var probe = new DiskProbe(this::write, TIMEOUT)) {
      fails = true;
      checkUntil(probe, () -> reason(probe).contains("EIO"));
      assertFalse(probe.acceptsWrites());
      fails = false;
      checkUntil(probe, () -> probe.fault().isEmpty());
    }
  }

  @Test
  void theRealProbeWritesOneBlockInPlace(@TempDir Path data) throws IOException {
    try (var probe = new DiskProbe(data, Duration.ofMinutes(1), List.of())) {
      checkUntil(probe, () -> Files.exists(data.resolve("probe")));
    }
    assertEquals(4096, Files.size(data.resolve("probe")));
  }
}
