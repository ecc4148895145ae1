package io.quorate.server.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.security.TransportSecurity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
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

  private static FailoverJitWarmup start(Path directory, BooleanSupplier useful) {
    return new FailoverJitWarmup(
        directory,
        TransportSecurity.DISABLED,
        _ -> {},
        new FailoverJitWarmup.Schedule(() -> true, () -> false, Duration.ZERO),
        new FailoverJitWarmup.Schedule(useful, () -> false, Duration.ZERO));
  }

  @Test
  void repeatsAFailedAttemptAndLeavesNoFilesOrThreads() throws IOException {
    var before = threads();
    // This file makes the first attempt fail. Each attempt is preceded by two checks.
    var obstacle = Files.createFile(directory.resolve("parent"));
    var warmupDirectory = obstacle.resolve("warm-up");
    var checks = new AtomicInteger();
    BooleanSupplier useful = () -> checks.incrementAndGet() != 3 || obstacle.toFile().delete();
    try (var warmup = start(warmupDirectory, useful)) {
      Awaitility.await().atMost(Duration.ofMinutes(3)).until(warmup::isCompleted);
      assertFalse(warmup.isRunning());
      assertFalse(Files.exists(warmupDirectory));
    }
    Awaitility.await()
        .untilAsserted(() -> {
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
    var warmup = start(warmupDirectory, () -> true);
    Awaitility.await().until(() -> Files.exists(warmupDirectory));
    warmup.close();
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !Files.exists(warmupDirectory));
    assertFalse(warmup.isCompleted());
  }

  @Test
  void abandonsAnElectionThatIsNoLongerUseful() {
    var warmupDirectory = directory.resolve("warm-up");
    var started = new AtomicBoolean();
    BooleanSupplier untilStarted =
        () -> {
          started.compareAndSet(false, Files.exists(warmupDirectory));
          return !started.get();
        };
    try (var warmup = start(warmupDirectory, untilStarted)) {
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> started.get() && !warmup.isRunning());
      assertFalse(warmup.isCompleted());
      assertFalse(Files.exists(warmupDirectory));
    }
  }

  @Test
  void delaysAStepWhileTheNodeIsBusy() {
    var checks = new AtomicInteger();
    var checksBeforeStep = new CompletableFuture<Integer>();
    BooleanSupplier busy = () -> checks.incrementAndGet() <= 4;
    try (var _ =
        new FailoverJitWarmup(
            directory,
            TransportSecurity.DISABLED,
            _ -> checksBeforeStep.complete(checks.get()),
            new FailoverJitWarmup.Schedule(() -> true, busy, Duration.ofMillis(600)),
            new FailoverJitWarmup.Schedule(() -> false, busy, Duration.ZERO))) {
      assertTrue(checksBeforeStep.join() > 4);
    }
  }

  @Test
  void nodesThatStartSlowlyWarmUpFurtherApart() {
    assertEquals(Duration.ofSeconds(3), FailoverJitWarmup.spread(Duration.ZERO));
    assertEquals(Duration.ofSeconds(18), FailoverJitWarmup.spread(Duration.ofSeconds(6)));
    assertEquals(Duration.ofSeconds(30), FailoverJitWarmup.spread(Duration.ofHours(1)));
  }

  @Test
  void doesNothingIfNotUseful() {
    var warmupDirectory = directory.resolve("warm-up");
    var warmup = start(warmupDirectory, () -> false);
    warmup.close();
    assertFalse(Files.exists(warmupDirectory));
    assertFalse(warmup.isCompleted());
  }
}
