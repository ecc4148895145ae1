package io.quorate.server.concurrent;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * Simulates slow RocksDB reads from a cold disk by blocking virtual threads in native code. Each
 * thread pins its carrier thread, so no other virtual thread can run until this object is closed,
 * or for 30 seconds.
 */
public final class ColdReads implements AutoCloseable {
  private volatile boolean closed;
  private final List<Thread> threads = new ArrayList<>();

  /**
   * Starts one virtual thread per CPU that blocks in native code, and returns once these threads
   * occupy all carrier threads.
   */
  @SuppressWarnings("restricted")
  public ColdReads() throws InterruptedException {
    var linker = Linker.nativeLinker();
    var sleep =
        linker.downcallHandle(
            linker.defaultLookup().find("usleep").orElseThrow(),
            FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
    int processors = Runtime.getRuntime().availableProcessors();
    var asleep = new CountDownLatch(processors);
    for (int i = 0; i < processors; i++) {
      threads.add(
          Thread.startVirtualThread(() -> {
            asleep.countDown();
            try {
              for (int step = 0; step < 3000 && !closed; step++) {
                int _ = (int) sleep.invokeExact(10_000);
              }
            } catch (Throwable e) {
              throw new AssertionError(e);
            }
          }));
    }
    asleep.await();
  }

  public boolean areStillBlocking() {
    return threads.stream().allMatch(Thread::isAlive);
  }

  /** Frees the carrier threads for the tests that follow. */
  @Override
  public void close() {
    closed = true;
  }
}
