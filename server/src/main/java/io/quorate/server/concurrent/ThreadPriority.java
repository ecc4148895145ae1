package io.quorate.server.concurrent;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers a thread's scheduling priority, so that it uses mostly idle CPU time. Java's own thread
 * priorities have no effect on Linux.
 */
public final class ThreadPriority {
  private static final Logger LOG = LoggerFactory.getLogger(ThreadPriority.class);

  /** The nice value, which gives a thread about a tenth of the CPU share of a normal thread. */
  private static final int NICE = 10;

  private ThreadPriority() {}

  /** Lowers the priority of the calling thread on Linux. Does nothing on other systems. */
  @SuppressWarnings("restricted") // The call is allowed: nodes run with --enable-native-access.
  public static void lower() {
    if (!System.getProperty("os.name").equals("Linux")) {
      // Only Linux supports this per thread. Elsewhere, setpriority affects the whole process.
      return;
    }
    try {
      Linker linker = Linker.nativeLinker();
      // Calls setpriority(PRIO_PROCESS, 0, NICE), where 0 means the calling thread.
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
        LOG.debug("cannot lower the priority of thread {}", Thread.currentThread().getName());
      }
    } catch (Throwable e) {
      LOG.debug("cannot lower the priority of thread {}", Thread.currentThread().getName(), e);
    }
  }
}
