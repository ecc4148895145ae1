package io.quorate.chaos.scenario;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.workload.NoEffectException;
import io.quorate.chaos.workload.Worker;
import io.quorate.chaos.workload.Workload;
import io.quorate.chaos.workload.WorkloadContext;
import io.quorate.client.QuorateException;
import io.quorate.client.RolledBackException;
import io.quorate.client.WriteLostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Runs the workers of one workload, each on its own thread, and counts their outcomes. */
final class WorkloadRunner {
  /**
   * The maximum pause between two operations of a worker. This value produces enough load without
   * saturating the machine.
   */
  private static final long MAX_PAUSE_MS = 8;

  private final Workload workload;
  private final WorkloadContext context;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicLong succeeded = new AtomicLong();
  private final AtomicLong noEffect = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private volatile boolean stopped;

  WorkloadRunner(Workload workload, Cluster cluster, Path directory, long seed) {
    this.workload = workload;
    this.context =
        new WorkloadContext(cluster, workload.name(), directory.resolve(workload.name()), seed);
  }

  void start() {
    workload.prepare(context);
    for (var number = 0; number < workload.workers(context.nodes().size()); number++) {
      var worker = workload.worker(context, number);
      var random = context.random(-1 - number);
      threads.add(
          Thread.ofPlatform()
              .name(workload.name() + "-" + number)
              .start(() -> work(worker, random)));
    }
  }

  private void work(Worker worker, SplittableRandom random) {
    try {
      while (!stopped) {
        step(worker);
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1 + random.nextLong(MAX_PAUSE_MS)));
      }
    } catch (RuntimeException | Error e) {
      failure.compareAndSet(null, e);
    }
  }

  private void step(Worker worker) {
    try {
      worker.step();
      succeeded.incrementAndGet();
    } catch (NoEffectException answered) {
      noEffect.incrementAndGet();
    } catch (WriteLostException | RolledBackException lost) {
      // The client reported that a write it had observed was lost. In these scenarios, clients
      // observe only writes that a majority has stored, so such a loss is a bug and fails the
      // test.
      throw lost;
    } catch (QuorateException | StatusRuntimeException e) {
      failed.incrementAndGet();
    }
  }

  String name() {
    return workload.name();
  }

  Workload workload() {
    return workload;
  }

  /**
   * Returns the number of successful operations so far. Throws {@link AssertionError} if a worker
   * has failed.
   */
  long succeeded() {
    var problem = failure.get();
    if (problem != null) {
      throw new AssertionError("a worker of " + name() + " failed", problem);
    }
    return succeeded.get();
  }

  /** Returns a summary of the operation counts by outcome. */
  String summary() {
    return "%d succeeded, %d had no effect, %d failed"
        .formatted(succeeded(), noEffect.get(), failed.get());
  }

  /** Stops the workers and waits for their in-flight operations to finish. */
  void stop() {
    stopped = true;
    try {
      for (var thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while stopping the workers of " + name(), e);
    }
  }

  void finish() {
    workload.finish(context);
  }

  /** Closes the clients and recorders, and returns the files of the complete history. */
  List<Path> close() {
    context.close();
    return context.files();
  }
}
