package io.quorate.server.storage.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.storage.disk.DiskSpaceMonitor.DiskSpaceConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskSpaceMonitorTest {
  private static final int BALLAST = 1000;
  private static final DiskSpaceConfig CONFIG =
      new DiskSpaceConfig(BALLAST, 500, 100, 50, Duration.ofHours(1));

  @TempDir Path data;
  private final FakeDisk disk = new FakeDisk();
  private final List<DiskSpace> changes = new ArrayList<>();
  private DiskSpaceMonitor guard;

  /**
   * Simulates a disk with a given capacity. The ballast file, which reserves space for emergencies,
   * reduces the free space while it exists.
   */
  private final class FakeDisk implements UsableSpace {
    volatile long bytes = 10_000;

    @Override
    public long bytes() throws IOException {
      Path ballast = data.resolve("ballast");
      return bytes - (Files.exists(ballast) ? Files.size(ballast) : 0);
    }
  }

  @BeforeEach
  void open() throws IOException {
    guard = new DiskSpaceMonitor(data, CONFIG, disk, (space, usable) -> changes.add(space));
    guard.enableBallast();
  }

  @AfterEach
  void close() {
    guard.close();
  }

  private void free(long bytes) {
    disk.bytes = BALLAST + bytes;
    guard.poll();
  }

  @Test
  void createsAnIncompressibleBallast() throws IOException {
    Path ballast = data.resolve("ballast");
    assertEquals(BALLAST, Files.size(ballast));
    byte[] content = Files.readAllBytes(ballast);
    assertTrue(
        java.util.stream.IntStream.range(0, BALLAST).map(i -> content[i]).distinct().count() > 50);
    assertEquals(DiskSpace.OK, guard.space());
  }

  @Test
  void hasAReserveUntilTheReleasedSpaceIsUsedUp() throws IOException {
    int ballast = 10 << 20;
    var big = new DiskSpaceConfig(ballast, 500, 100, 50, Duration.ofHours(1));
    Path other = Files.createDirectories(data.resolve("big"));
    long[] free = {ballast + 1000};
    UsableSpace space = () -> free[0] - (Files.exists(other.resolve("ballast")) ? ballast : 0);
    try (DiskSpaceMonitor reserved = new DiskSpaceMonitor(other, big, space, (_, _) -> {})) {
      reserved.enableBallast();
      assertTrue(reserved.hasReserve());
      // Simulate a full disk, on which the ballast (reserved space) file takes up all that is left.
      free[0] = ballast;
      reserved.release();
      assertEquals(DiskSpace.FULL, reserved.space());
      assertTrue(reserved.hasReserve());
      free[0] = ballast / 2L - 1;
      reserved.poll();
      assertFalse(reserved.hasReserve());
      free[0] = 3L * ballast;
      reserved.poll();
      assertEquals(DiskSpace.OK, reserved.space());
      assertTrue(reserved.hasReserve());
    }
  }

  @Test
  void accountsForTheBallastBeforeItIsCreated() throws IOException {
    Path other = Files.createDirectories(data.resolve("other"));
    Path leftByAKilledProcess = Files.createFile(other.resolve("ballast.tmp"));
    try (DiskSpaceMonitor starting =
        new DiskSpaceMonitor(other, CONFIG, () -> BALLAST + 499, (_, _) -> {})) {
      assertFalse(Files.exists(other.resolve("ballast")));
      assertFalse(Files.exists(leftByAKilledProcess));
      assertEquals(DiskSpace.LOW, starting.space());
    }
  }

  @Test
  void changesStateAtTheThresholdsWithHysteresis() {
    free(500);
    assertEquals(DiskSpace.OK, guard.space());
    free(499);
    assertEquals(DiskSpace.LOW, guard.space());
    free(549);
    assertEquals(DiskSpace.LOW, guard.space());
    free(550);
    assertEquals(DiskSpace.OK, guard.space());
    free(99);
    assertEquals(DiskSpace.FULL, guard.space());
    free(149);
    assertEquals(DiskSpace.FULL, guard.space());
    free(150);
    assertEquals(DiskSpace.LOW, guard.space());
    assertEquals(List.of(DiskSpace.LOW, DiskSpace.OK, DiskSpace.FULL, DiskSpace.LOW), changes);
  }

  @Test
  void staysFullAfterReleasingTheBallast() {
    free(50);
    guard.release();
    assertFalse(Files.exists(data.resolve("ballast")));
    guard.poll();
    assertEquals(DiskSpace.FULL, guard.space());
    assertFalse(Files.exists(data.resolve("ballast")));
    assertEquals(List.of(DiskSpace.FULL), changes);
  }

  @Test
  void recreatesTheBallastWhenSpaceIsFreed() {
    free(50);
    guard.release();
    free(5_000);
    assertTrue(Files.exists(data.resolve("ballast")));
    assertEquals(DiskSpace.OK, guard.space());
  }

  @Test
  void releaseMarksTheDiskFull() {
    guard.release();
    assertEquals(DiskSpace.FULL, guard.space());
    assertEquals(List.of(DiskSpace.FULL), changes);
  }

  @Test
  void staysFullWhileTheBallastCannotBeCreated() throws IOException {
    guard.release();
    // Prevent the ballast (reserved space) file from being created, to simulate a disk quota that
    // the reported free space does not reflect.
    Path obstacle = Files.createDirectories(data.resolve("ballast.tmp").resolve("x"));
    guard.poll();
    assertEquals(DiskSpace.FULL, guard.space());
    Files.delete(obstacle);
    Files.delete(obstacle.getParent());
    guard.poll();
    assertEquals(DiskSpace.OK, guard.space());
  }

  @Test
  void pollsInTheBackground() throws IOException {
    DiskSpaceConfig fastPolling = new DiskSpaceConfig(0, 500, 100, 50, Duration.ofMillis(5));
    FakeDisk other = new FakeDisk();
    try (DiskSpaceMonitor polling =
        new DiskSpaceMonitor(
            data,
            fastPolling,
            other,
            (space, usable) -> {
              throw new IllegalStateException("a failing listener must not stop polling");
            })) {
      other.bytes = 0;
      Awaitility.await().until(() -> polling.space() == DiskSpace.FULL);
      other.bytes = 100_000;
      Awaitility.await().until(() -> polling.space() == DiskSpace.OK);
    }
  }
}
