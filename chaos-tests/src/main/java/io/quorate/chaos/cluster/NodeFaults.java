package io.quorate.chaos.cluster;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.server.health.DiskProbe;
import io.quorate.server.node.NodeGroups;
import io.quorate.server.node.ServerNode;
import io.quorate.server.node.group.Group;
import io.quorate.server.node.group.RatisGroups;
import io.quorate.server.ratis.Divisions;
import io.quorate.server.ratis.workaround.PrivateField;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;

/**
 * Blocks the threads and slows the disk of one run of a node in this JVM. A fault affects the
 * node's current group and Raft member, and nothing if it has none. One thread injects and ends the
 * faults.
 */
public final class NodeFaults {
  /** Matches the errors that a node may log about a blocked thread. */
  public static final String BLOCKED_THREAD_ERRORS = "stuck|blocked";

  /** The threads that can be blocked. */
  public enum NodeThread {
    /** The thread that applies entries. It blocks at its next entry. */
    APPLY,
    /** The thread that submits writes. It blocks at its next entry, and so only on a leader. */
    PROPOSER,
    /** A new thread that holds the monitor of Ratis' {@code RaftServerImpl}, as in a deadlock. */
    RAFT_MONITOR
  }

  private final Supplier<ServerNode> node;

  /** Opens when the current faults end. */
  private volatile CountDownLatch ended = new CountDownLatch(1);

  private volatile Runnable diskDelay = () -> {};
  private volatile boolean hasSlowDisk;
  private volatile boolean hasBlockedThread;
  private volatile boolean hadBlockedThread;

  NodeFaults(Supplier<ServerNode> node) {
    this.node = node;
  }

  DiskProbe.Interceptor interceptor() {
    return () -> diskDelay.run();
  }

  /** Blocks a thread until {@link #end}. The thread ignores interrupts. */
  public void block(NodeThread thread) {
    var release = ended;
    Runnable block =
        () -> {
          if (markBlocked(release)) Uninterruptibles.awaitUninterruptibly(release);
        };
    switch (thread) {
      case APPLY -> group().ifPresent(group -> onApply(group, block));
      case PROPOSER ->
          group()
              .ifPresent(it -> before(RatisGroups.proposerOf(it), "listener", "submitted", block));
      case RAFT_MONITOR -> division().ifPresent(division -> withMonitor(division, block));
    }
  }

  /** Blocks the apply thread until the future completes, even if the node is stopping. */
  public void blockApplyUntil(CompletableFuture<?> release) {
    var _ = markBlocked(ended);
    group().ifPresent(group -> onApply(group, release::join));
  }

  private synchronized boolean markBlocked(CountDownLatch release) {
    if (!release.equals(ended)) return false;
    hasBlockedThread = true;
    hadBlockedThread = true;
    return true;
  }

  private static void onApply(Group group, Runnable action) {
    RatisGroups.stateOf(group)
        .observeWith(_ -> {
          // The thread that opens the state also calls its observers.
          var name = Thread.currentThread().getName();
          if (name.endsWith("-StateMachineUpdater") || name.equals("quorate-watermark")) {
            action.run();
          }
        });
  }

  private static void withMonitor(Object monitor, Runnable action) {
    Thread.ofPlatform()
        .daemon()
        .name("injected-deadlock")
        .start(() -> {
          synchronized (monitor) {
            action.run();
          }
        });
  }

  /** Delays the application of each entry until {@link #end}. */
  public void slowApply(Duration delay) {
    group().ifPresent(group -> onApply(group, sleep(delay)));
  }

  private Runnable sleep(Duration delay) {
    var release = ended;
    return () -> {
      var _ = Uninterruptibles.awaitUninterruptibly(release, delay);
    };
  }

  /** Delays each fsync of the Raft log, the vote file and the disk probe until {@link #end}. */
  public void slowDisk(Duration delay) {
    var sleep = sleep(delay);
    diskDelay = sleep;
    hasSlowDisk = true;
    division()
        .map(RaftServer.Division::getRaftLog)
        .ifPresent(log -> {
          before(log, "storage", "getMetadataFile", sleep);
          // The log writer flushes the state machine's data right before each fsync.
          before(
              PrivateField.LOG_WRITER.get(log),
              "stateMachine",
              "data",
              () -> {
                if (Thread.currentThread().getName().endsWith("RaftLogWorker")) sleep.run();
              });
        });
  }

  /** Releases the blocked threads, and restores the speed of the disk. */
  public synchronized void end() {
    hasSlowDisk = false;
    hasBlockedThread = false;
    ended.countDown();
    ended = new CountDownLatch(1);
  }

  public boolean hasSlowDisk() {
    return hasSlowDisk;
  }

  /** Returns whether a thread has reached the point at which it is blocked. */
  public boolean hasBlockedThread() {
    return hasBlockedThread;
  }

  /** Returns whether a thread has been blocked since the node started. */
  public boolean hadBlockedThread() {
    return hadBlockedThread;
  }

  private Optional<Group> group() {
    return NodeGroups.of(node.get());
  }

  private Optional<RaftServer.Division> division() {
    return group().map(RatisGroups::of).flatMap(Divisions::of);
  }

  /** Wraps the interface in a private field, so that an action runs before one of its methods. */
  private static void before(Object owner, String fieldName, String methodName, Runnable action) {
    try {
      var field = owner.getClass().getDeclaredField(fieldName);
      field.setAccessible(true);
      var original = field.get(owner);
      field.set(
          owner,
          Proxy.newProxyInstance(
              owner.getClass().getClassLoader(),
              new Class<?>[] {field.getType()},
              (_, method, arguments) -> {
                if (method.getName().equals(methodName)) action.run();
                try {
                  return method.invoke(original, arguments);
                } catch (InvocationTargetException e) {
                  throw e.getCause();
                }
              }));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot wrap the field " + fieldName + " of " + owner.getClass(), e);
    }
  }
}
