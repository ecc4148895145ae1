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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Runs the workers of one workload, each on its own thread, and counts their outcomes. */
public final class WorkloadRunner {
  private final Workload workload;
  private final Duration maxPause;
  private final WorkloadContext context;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicLong succeeded = new AtomicLong();
  private final AtomicLong noEffect = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private volatile boolean stopped;

  /** Creates a runner whose workers pause for 1 ms to {@code maxPause} between two operations. */
  public WorkloadRunner(
      Workload workload, Cluster cluster, Path directory, long seed, Duration maxPause) {
    this.maxPause = maxPause;
    this.workload = workload;
    this.context =
        new WorkloadContext(cluster, workload.name(), directory.resolve(workload.name()), seed);
  }

  public void start() {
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
        LockSupport.parkNanos(
            TimeUnit.MILLISECONDS.toNanos(1 + random.nextLong(maxPause.toMillis())));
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

  public String name() {
    return workload.name();
  }

  public Workload workload() {
    return workload;
  }

  /**
   * Returns the number of successful operations so far. Throws {@link AssertionError} if a worker
   * has failed.
   */
  public long succeeded() {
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

  /** Makes the workers stop after their current operations. */
  public void requestStop() {
    stopped = true;
  }

  /** Stops the workers and waits for their in-flight operations to finish. */
  public void stop() {
    requestStop();
    try {
      for (var thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while stopping the workers of " + name(), e);
    }
  }

  public void finish() {
    workload.finish(context);
  }

  /** Closes the clients and recorders, and returns the files of the complete history. */
  public List<Path> close() {
    context.close();
    return context.files();
  }
}
