package io.quorate.server.concurrent;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * Virtual threads that wait inside of native code, as where RocksDB reads a cold disk: each keeps
 * its processor, so that no other virtual thread runs for five seconds.
 */
public final class ColdReads {
  private final List<Thread> threads = new ArrayList<>();

  /** Returns when all processors are taken. */
  @SuppressWarnings("restricted")
  public ColdReads() throws InterruptedException {
    var linker = Linker.nativeLinker();
    var sleep =
        linker.downcallHandle(
            linker.defaultLookup().find("sleep").orElseThrow(),
            FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
    int processors = Runtime.getRuntime().availableProcessors();
    var asleep = new CountDownLatch(processors);
    for (int i = 0; i < processors; i++) {
      threads.add(
          Thread.startVirtualThread(
              () -> {
                asleep.countDown();
                try {
                  int _ = (int) sleep.invokeExact(5);
                } catch (Throwable e) {
                  throw new AssertionError(e);
                }
              }));
    }
    asleep.await();
  }

  public boolean goOn() {
    return threads.stream().allMatch(Thread::isAlive);
  }
}
