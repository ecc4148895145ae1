package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.server.storage.state.LocalState;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.LogConfiguration;
import org.apache.ratis.server.impl.RoleAssignment;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the member's log matches its state, and that its configuration follows from the two.
 * The check runs every second and before each election. It fails only because of a bug.
 *
 * <p>A member that fails steps down and rebuilds its configuration. Until a later check passes, it
 * does not campaign and is not ready. It still votes and accepts entries, because the other members
 * may need it for a majority. Thread-safe.
 */
public final class RaftSelfCheck {
  private static final Logger LOG = LoggerFactory.getLogger(RaftSelfCheck.class);

  private final LocalState state;
  private final AtomicLong failures = new AtomicLong();

  /** Written under the member's lock. */
  private volatile Optional<String> failure = Optional.empty();

  /** The index of the state when the member started, which is that of any new snapshot. */
  private volatile long startIndex = -1;

  RaftSelfCheck(LocalState state) {
    this.state = state;
  }

  /** Returns why the last check failed, or empty if it passed. */
  public Optional<String> failure() {
    return failure;
  }

  /** Returns how often a check has failed after one that passed. */
  public long failureCount() {
    return failures.get();
  }

  void onStateOpened(TermIndex position) {
    startIndex = position.index();
  }

  /** Runs the check. Returns false if it fails, or if the member is changing or closing. */
  boolean run(RaftServer.Division division) {
    synchronized (division) {
      if (LogConfiguration.of(division).isChanging()) {
        return false;
      }
      Optional<String> found;
      try {
        found = rebuildConfiguration(division).or(() -> logMismatch(division.getRaftLog()));
      } catch (UncheckedIOException | IllegalStateException e) {
        if (!division.getRaftLog().isOpened()) {
          return false;
        }
        found = Optional.of("the log cannot be read: " + e);
      }
      boolean passedBefore = failure.isEmpty();
      failure = found.map(reason -> "Raft self-check failed: " + reason);
      if (found.isPresent()) {
        RoleAssignment.stepDown(division);
        if (passedBefore) {
          failures.incrementAndGet();
          LOG.error("Raft self-check failed: {}", found.get());
        }
      }
      return found.isEmpty();
    }
  }

  private static Optional<String> rebuildConfiguration(RaftServer.Division division) {
    return LogConfiguration.of(division)
        .rebuild()
        .map(wrong ->
            "this node used a configuration that does not follow from its state and log, and has rebuilt it; please report this bug. It was %s, and is now %s"
                .formatted(wrong, division.getRaftConf()));
  }

  private Optional<String> logMismatch(RaftLog log) {
    return state
        .query(engine ->
            LongStream.of(startIndex, engine.applied().index())
                .filter(index -> !matches(log, engine, index))
                .boxed()
                .findFirst())
        .flatMap(index -> index)
        .map(index ->
            "the log of this node does not match its state at index %d; please report this bug. If the other members are running and have a leader, replace this node by moving its node.data_dir aside"
                .formatted(index));
  }

  private static boolean matches(RaftLog log, Engine engine, long index) {
    long appliedTerm = engine.termAt(index);
    if (appliedTerm == 0) {
      return true; // The state does not know the term of that index.
    }
    var logged = log.getTermIndex(index);
    var last = log.getLastEntryTermIndex();
    return logged != null
        ? logged.getTerm() == appliedTerm
        : last == null || last.getIndex() >= index;
  }
}
