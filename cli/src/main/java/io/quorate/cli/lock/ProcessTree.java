package io.quorate.cli.lock;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Stops a process together with its descendants. */
final class ProcessTree {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private ProcessTree() {}

  /**
   * Sends SIGTERM to the whole tree, and SIGKILL to what remains after the grace period. Blocks
   * until the root has exited, even if the thread is interrupted.
   */
  static void stop(Process root, Duration grace) {
    // A process is no longer a descendant once its parent has exited, so remember all of them.
    Set<ProcessHandle> tree = new LinkedHashSet<>(List.of(root.toHandle()));
    refresh(tree);
    tree.forEach(ProcessHandle::destroy);
    long start = System.nanoTime();
    while (!tree.isEmpty() && grace.compareTo(Duration.ofNanos(System.nanoTime() - start)) > 0) {
      Uninterruptibles.sleepUninterruptibly(POLL_INTERVAL);
      refresh(tree);
    }
    tree.forEach(ProcessHandle::destroyForcibly);
    root.onExit().join();
  }

  private static void refresh(Set<ProcessHandle> tree) {
    tree.removeIf(process -> !process.isAlive());
    Set<ProcessHandle> found = new LinkedHashSet<>();
    for (ProcessHandle process : tree) {
      if (!found.contains(process)) process.descendants().forEach(found::add);
    }
    tree.addAll(found);
  }
}
