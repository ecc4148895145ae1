package io.quorate.server.replication.consistency;

import io.quorate.command.Bytes;
import io.quorate.engine.RecordName;
import io.quorate.engine.View;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.ColumnFamily;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link StateComparison} on the leader: when it is asked for, and every so often. */
public final class ScrubCoordinator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ScrubCoordinator.class);
  private static final Duration LOOK = Duration.ofSeconds(10);

  /** Between two that follow from the data of members being replaced. */
  private static final Duration PAUSE = Duration.ofSeconds(30);

  private final Consensus replicator;
  private final LocalState state;
  private final BiFunction<String, CompareRequest, CompletableFuture<CompareReply>> members;
  private volatile boolean closing;
  private final Supplier<CompletableFuture<Long>> logMark;
  private final ConsistencyChecker digests;
  private final long intervalNanos;
  private final ScrubSnapshot own;
  private final Predicate<String> witness;
  private final PeriodicTask thread;

  /** Of the one that is under way here; null = none is. */
  private volatile @Nullable ScrubReport progress;

  /** Peer ids; null = nobody has asked. */
  private volatile @Nullable Set<String> wanted;

  /**
   * @param members asks one, this node too, by its peer id
   * @param logMark logs a mark and tells its index
   * @param interval between two; zero = only when asked for
   * @param own this node's part in it
   * @param witness whether a member has no data to compare
   */
  public ScrubCoordinator(
      Consensus replicator,
      LocalState state,
      BiFunction<String, CompareRequest, CompletableFuture<CompareReply>> members,
      Supplier<CompletableFuture<Long>> logMark,
      ConsistencyChecker digests,
      Duration interval,
      ScrubSnapshot own,
      Predicate<String> witness) {
    this.witness = witness;
    this.replicator = replicator;
    this.state = state;
    this.members = members;
    this.logMark = logMark;
    this.digests = digests;
    this.intervalNanos = interval.toNanos();
    this.own = own;
    this.thread = new PeriodicTask("quorate-scrub", LOOK, this::look);
  }

  /** Begins one if that is wanted and none is under way, and tells of it. Any thread. */
  public synchronized ScrubReport answer(ScrubRequest request, Set<String> ids) {
    ScrubReport running = progress;
    if (running == null && request.getBegin()) {
      running = ScrubSnapshot.RUNNING;
      progress = running;
      wanted = ids;
      thread.wake();
    }
    return running == null ? own.report() : running;
  }

  private void look() throws InterruptedException {
    Set<String> ids = wanted;
    if (ids == null && isDue()) {
      ids =
          replicator.membership().peers().stream().map(PeerAddress::id).collect(Collectors.toSet());
    }
    if (ids != null) {
      compare(ids);
    }
  }

  private boolean isDue() {
    long nanos = System.nanoTime() - own.releasedNanos();
    return replicator.leadership().ready()
        && (digests.isScrubOutdated()
            ? nanos >= PAUSE.toNanos()
            : intervalNanos > 0 && nanos >= intervalNanos);
  }

  private void compare(Set<String> asked) throws InterruptedException {
    Membership membership = replicator.membership();
    Set<String> ids =
        asked.stream().filter(witness.negate()).collect(Collectors.toUnmodifiableSet());
    var comparison =
        new StateComparison(ids, membership, this::ask, this::name, news -> progress = news);
    ScrubReport result;
    boolean isOutdated = digests.isScrubOutdated();
    digests.scrubs(true);
    try {
      result = comparison.run(replicator.self(), logMark);
      boolean all = asked.size() == membership.peers().size();
      String dispute = comparison.dispute(ids);
      if (!dispute.isEmpty() || (all && result.getResult().equals("match"))) {
        digests.scrubbed(dispute, comparison.isWrong(replicator.self()));
      } else if (isOutdated) {
        digests.scrubs(false);
      }
    } finally {
      wanted = null;
      progress = null;
    }
    if (result.getResult().equals("differ")) {
      LOG.warn(
          "the data of the nodes differs at log index {}: {}",
          result.getIndex(),
          result.getNodesList().stream()
              .filter(node -> !node.getReason().isEmpty())
              .map(node -> node.getId() + ": " + node.getReason())
              .collect(Collectors.joining("; ")));
    } else {
      LOG.info(
          "the nodes' data was compared at log index {}: {}, {} records in {} ms",
          result.getIndex(),
          result.getResult(),
          result.getRecords(),
          result.getTookMs());
    }
  }

  private CompletableFuture<CompareReply> ask(String member, CompareRequest request) {
    return closing
        ? CompletableFuture.failedFuture(RequestException.unavailable("this node stops"))
        : members.apply(member, request);
  }

  private RecordName name(ColumnFamily space, Bytes key) {
    return state
        .ask(
            engine -> {
              try (View view = engine.view()) {
                return view.name(space, key);
              }
            })
        .orElseGet(() -> new RecordName(space.name(), "", key)); // this node has just halted
  }

  @Override
  public void close() {
    closing = true;
    thread.close();
  }
}
