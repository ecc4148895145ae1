package io.quorate.server.concurrent;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a thread have what others leave of the processors. Java's own priorities do nothing on
 * Linux.
 */
public final class Niceness {
  private static final Logger LOG = LoggerFactory.getLogger(Niceness.class);

  /** About a tenth of what another thread gets. */
  private static final int NICE = 10;

  private Niceness() {}

  /** The calling thread; on Linux, and elsewhere not at all. */
  @SuppressWarnings("restricted") // nodes run with --enable-native-access
  public static void lower() {
    if (!System.getProperty("os.name").equals("Linux")) {
      return; // where this would be about the whole process
    }
    try {
      Linker linker = Linker.nativeLinker();
      // setpriority(PRIO_PROCESS, 0 = the caller, nice)
      int failure =
          (int)
              linker
                  .downcallHandle(
                      linker.defaultLookup().findOrThrow("setpriority"),
                      FunctionDescriptor.of(
                          ValueLayout.JAVA_INT,
                          ValueLayout.JAVA_INT,
                          ValueLayout.JAVA_INT,
                          ValueLayout.JAVA_INT))
                  .invokeExact(0, 0, NICE);
      if (failure != 0) {
        LOG.debug("{} keeps its priority", Thread.currentThread().getName());
      }
    } catch (Throwable e) {
      LOG.debug("{} keeps its priority", Thread.currentThread().getName(), e);
    }
  }
}
