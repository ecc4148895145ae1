package io.quorate.server.replication.consistency;

import com.google.protobuf.ByteString;
import io.quorate.command.Command;
import io.quorate.digest.DigestMark;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.ConsistencyVerdict;
import io.quorate.proto.internal.v1.DigestAt;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Membership;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.Hash128;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects members whose data differs, by comparing digests (checksums) of their state. Runs on its
 * own thread.
 *
 * <p>While the data is changing, the leader periodically appends a digest mark, a log entry at
 * which every member records its digest. The members report these digests to the leader, which
 * broadcasts the majority's digest. A member with a different digest halts.
 *
 * <p>A leader transfers leadership before it halts. If no other member can become the leader, it
 * keeps serving, because a cluster that serves and reports the problem is more useful than one that
 * is down.
 */
public final class ConsistencyChecker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsistencyChecker.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The age after which the state checksum that a member last reported is too old to be compared
   * with those of the other members.
   */
  private static final Duration MAX_REPORT_AGE = Duration.ofSeconds(10);

  private final Consensus replicator;
  private final LocalState state;
  private final Supplier<CompletableFuture<?>> proposeMark;
  private final Predicate<String> halt;
  private final long intervalNanos;
  private final LongSupplier nanoTime;
  private final Map<String, ReportedMark> marks = new ConcurrentHashMap<>();
  private volatile ConsistencyVerdict result = ConsistencyVerdict.getDefaultInstance();
  private volatile ConsistencyVerdict scrubResult = ConsistencyVerdict.getDefaultInstance();

  /**
   * The current mismatch between the members' state checksums, if any. It is cleared once a
   * majority is known to agree again.
   */
  private volatile ConsistencyVerdict digestMismatch = ConsistencyVerdict.getDefaultInstance();

  /** Whether a resync has replaced a member's data since the last scrub. */
  private volatile boolean replaced;

  private @Nullable BackgroundTask task;

  /**
   * The latest state digest that a member has reported, and the time at which the leader received
   * it.
   */
  private record ReportedMark(DigestMark mark, long nanos) {}

  // The log index at which the last checksum comparison was triggered. This field and the next two
  // are accessed only by the polling thread.
  private long lastMarkIndex;
  private long lastMarkNanos;
  // The log index at which this node last compared its state checksum with the majority's.
  private long comparedIndex = -1;

  /**
   * Creates a checker, which does nothing until {@link #start} is called.
   *
   * @param proposeMark proposes a {@link Command.DigestMark}, the log entry at which every member
   *     records its state digest
   * @param halt halts this node with the given reason, after transferring leadership if necessary;
   *     blocks, and returns false without halting if no other member can become the leader
   * @param interval the time between digest comparisons
   */
  public ConsistencyChecker(
      Consensus replicator,
      LocalState state,
      Supplier<CompletableFuture<?>> proposeMark,
      Predicate<String> halt,
      Duration interval,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.state = state;
    this.proposeMark = proposeMark;
    this.halt = halt;
    this.intervalNanos = interval.toNanos();
    this.nanoTime = nanoTime;
    this.lastMarkNanos = nanoTime.getAsLong();
  }

  public void start() {
    task = new BackgroundTask("quorate-consistency-check", this::poll).every(POLL_INTERVAL);
  }

  /**
   * Records a member's progress report, which includes the checksum of its state for the leader to
   * compare. Thread-safe.
   */
  public void onProgress(Progress message) {
    if (message.getSyncing()) {
      replaced = true;
    }
    if (message.hasMark()) {
      marks.put(
          message.getNodeId(),
          new ReportedMark(fromProto(message.getMark()), nanoTime.getAsLong()));
    }
  }

  /** Records the result of the consistency check that the leader has broadcast. Thread-safe. */
  public void onLeaderResult(ConsistencyVerdict message) {
    result = message;
  }

  /**
   * Discards all digests and results when a new epoch starts, because the same index may then refer
   * to a different entry. Thread-safe.
   */
  public void reset() {
    marks.clear();
    result = ConsistencyVerdict.getDefaultInstance();
    digestMismatch = ConsistencyVerdict.getDefaultInstance();
  }

  /** Returns whether the leader's data is known to differ from the majority's. Thread-safe. */
  public boolean isLeaderWrong() {
    return result.getLeaderDivergent();
  }

  /**
   * Returns the latest result of the consistency check, which the leader broadcasts to all members.
   * Thread-safe.
   */
  public ConsistencyVerdict result() {
    return result;
  }

  /**
   * Records the result of the leader's latest scrub.
   *
   * @param dispute a description of a mismatch that needs an operator because no member will halt,
   *     or an empty string if there is none
   * @param leaderIsWrong whether this node is one of the members with wrong data
   */
  void onScrubResult(String dispute, boolean leaderIsWrong) {
    scrubResult =
        ConsistencyVerdict.newBuilder()
            .setDispute(dispute)
            .setLeaderDivergent(leaderIsWrong)
            .build();
  }

  /**
   * Returns whether a member has been resynced since the last scrub, so that the mismatch found by
   * that scrub may be repaired. Thread-safe.
   */
  boolean isScrubOutdated() {
    return replaced && !scrubResult.getDispute().isEmpty();
  }

  /**
   * Records that a scrub is starting if the argument is true. If the argument is false, records
   * that the scrub was inconclusive and must be repeated.
   */
  void onScrub(boolean starting) {
    replaced = !starting;
  }

  /**
   * Returns this node's state digest at the latest digest mark (a log entry at which all members
   * record theirs), to be reported to the leader. Thread-safe.
   */
  public Optional<DigestAt> mark() {
    return lastMark().map(ConsistencyChecker::toProto);
  }

  /**
   * Returns a description of the current data mismatch between members if it needs an operator.
   * Normally a member with wrong data halts by itself, but no member halts if, for example, no
   * majority agrees on the correct data. Thread-safe.
   */
  public Optional<String> dispute() {
    return Optional.of(result.getDispute()).filter(text -> !text.isEmpty());
  }

  void poll() throws InterruptedException {
    if (state.haltReason() != null) {
      return;
    }
    if (replicator.leadership().ready()) {
      if (isDue()) {
        propose();
      }
      result = evaluate();
    }
    ConsistencyVerdict current = result;
    if (current.hasMajority() && current.getMajority().getIndex() != comparedIndex) {
      compare(fromProto(current.getMajority()));
    }
  }

  /**
   * Returns whether the members' state checksums are due to be compared again. The interval counts
   * from the last log entry that triggered a comparison, so a new leader keeps the previous
   * leader's schedule.
   */
  private boolean isDue() {
    long last = lastMark().map(DigestMark::index).orElse(0L);
    if (last != lastMarkIndex) {
      lastMarkIndex = last;
      lastMarkNanos = nanoTime.getAsLong();
    }
    return nanoTime.getAsLong() - lastMarkNanos >= intervalNanos
        && state.query(ConsistencyChecker::hasChanged).orElse(false);
  }

  private static boolean hasChanged(Engine engine) {
    return engine
        .lastMark()
        .filter(mark -> mark.root().toString().equals(engine.digest().root()))
        .isEmpty();
  }

  private void propose() throws InterruptedException {
    try {
      proposeMark.get().get(PROPOSAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("postponing the digest comparison: {}", e.toString());
    }
  }

  private ConsistencyVerdict evaluate() {
    DigestMark own = lastMark().orElse(null);
    if (own == null) {
      return scrubResult;
    }
    Membership membership = replicator.membership();
    var digests = new HashMap<String, Hash128>();
    digests.put(replicator.self(), own.root());
    marks.forEach((id, reported) -> {
      boolean isRecent = nanoTime.getAsLong() - reported.nanos < MAX_REPORT_AGE.toNanos();
      if (reported.mark.index() == own.index() && isRecent && membership.peer(id).isPresent()) {
        digests.put(id, reported.mark.root());
      }
    });
    var tally = new DigestTally<>(digests, membership.peers().size());
    Optional<Hash128> majority = tally.majority();
    boolean canHalt = membership.isMajority(tally.agreed());
    ConsistencyVerdict.Builder builder = ConsistencyVerdict.newBuilder();
    if (majority.isEmpty() && !tally.allEqual()) {
      builder.setDispute(
          "data differs between nodes since log index %d or earlier: %s; no majority agrees on which copy is correct. To replace the copy that you consider wrong: quorate node resync NODE"
              .formatted(own.index(), tally.describeGroups(membership::nameOf)));
    } else if (majority.isPresent() && !majority.get().equals(own.root())) {
      builder.setDispute(
          "since log index %d or earlier, the data of the leader %s differs from the majority's, and there is no automatic failover to another node. Make another node the leader (quorate leader step-down), then replace the copy: quorate node resync %2$s"
              .formatted(own.index(), membership.nameOf(replicator.self())));
      builder.setLeaderDivergent(true);
    } else if (!tally.allEqual() && !canHalt) {
      builder.setDispute(
          "data differs between nodes since log index %d or earlier: %s. Nodes with wrong data keep running, because the remaining voters would not be a majority. To replace a wrong copy: quorate node resync NODE"
              .formatted(own.index(), tally.describeGroups(membership::nameOf)));
    }
    // If no majority agrees yet, the result may still change, because the members' digests arrive
    // one by one.
    if (!builder.getDispute().isEmpty() || (majority.isPresent() && canHalt)) {
      digestMismatch = builder.build();
    }
    builder = (digestMismatch.getDispute().isEmpty() ? scrubResult : digestMismatch).toBuilder();
    if (majority.isPresent() && canHalt) {
      builder.setMajority(toProto(new DigestMark(own.index(), majority.get())));
    }
    return builder.build();
  }

  private void compare(DigestMark majority) {
    Optional<DigestMark> own =
        state.query(Engine::digestMarks).stream()
            .flatMap(List::stream)
            .filter(mark -> mark.index() == majority.index())
            .findFirst();
    if (own.isEmpty()) {
      // This node has no checksum to compare, because it has not applied that log index yet.
      return;
    }
    if (own.get().equals(majority)) {
      comparedIndex = majority.index();
    } else if (!halt.test(
        "the data of this node differs from the majority's since log index %d or earlier"
            .formatted(majority.index()))) {
      // This leader's data is wrong, but it could not transfer leadership before halting. Try
      // again at the next checksum comparison.
      comparedIndex = majority.index();
    }
  }

  private Optional<DigestMark> lastMark() {
    return state.query(Engine::lastMark).flatMap(mark -> mark);
  }

  private static DigestAt toProto(DigestMark mark) {
    return DigestAt.newBuilder()
        .setIndex(mark.index())
        .setDigest(ByteString.copyFrom(mark.root().bytes()))
        .build();
  }

  private static DigestMark fromProto(DigestAt mark) {
    return new DigestMark(mark.getIndex(), Hash128.read(mark.getDigest().toByteArray(), 0));
  }

  @Override
  public void close() {
    if (task != null) {
      task.close();
    }
  }
}
