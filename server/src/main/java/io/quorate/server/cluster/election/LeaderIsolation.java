package io.quorate.server.cluster.election;

import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.membership.MembershipChanger;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.peer.PeerStatusClient;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import io.quorate.status.NodeRole;
import io.quorate.text.TermFormat;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the leader ignore its peers for a limited time, so that an operator can test an unplanned
 * election. Thread-safe.
 *
 * <p>The leader does not resign. It notices the loss of its majority as it would in a network
 * partition, so reads and writes are safe for the same reasons, and pre-voting keeps it from
 * deposing its successor. Only tentative acknowledgments could be lost, so they are suspended.
 */
public final class LeaderIsolation {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderIsolation.class);

  private static final long MAX_DURATION_MS = 60_000;
  private static final long MIN_DEFAULT_DURATION_MS = 5_000;

  /** Detection takes up to two election timeouts. The rest allows for split votes. */
  private static final int DEFAULT_DURATION_IN_TIMEOUTS = 5;

  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration ANNOUNCEMENT_TIMEOUT = Duration.ofMillis(500);

  private final Replicator replicator;
  private final MembershipChanger membership;
  private final StepDownAnnouncements intents;
  private final StepDownAnnouncer announcer;
  private final PeerStatusClient probe;
  private final Runnable resetPeerStreams;
  private final long defaultDurationMs;
  private final Executor threads;

  /** Set from the start of a request until {@link #finish} returns or the request is refused. */
  private final AtomicBoolean busy = new AtomicBoolean();

  /**
   * Creates the component.
   *
   * @param resetPeerStreams closes the incoming peer streams, which have lost frames
   * @param electionTimeoutLimit the highest value to which the election timeouts can grow
   * @param threads an executor whose tasks may block, and are interrupted at shutdown
   */
  public LeaderIsolation(
      Replicator replicator,
      MembershipChanger membership,
      StepDownAnnouncements intents,
      StepDownAnnouncer announcer,
      PeerStatusClient probe,
      Runnable resetPeerStreams,
      Duration electionTimeoutLimit,
      Executor threads) {
    this.replicator = replicator;
    this.membership = membership;
    this.intents = intents;
    this.announcer = announcer;
    this.probe = probe;
    this.resetPeerStreams = resetPeerStreams;
    this.defaultDurationMs =
        Math.clamp(
            DEFAULT_DURATION_IN_TIMEOUTS * electionTimeoutLimit.toMillis(),
            MIN_DEFAULT_DURATION_MS,
            MAX_DURATION_MS);
    this.threads = threads;
  }

  /** Throws {@code REFUSED} if this node knows that a member is isolated. */
  public void requireNone() {
    intents.requireNoIsolation(replicator);
  }

  /** Runs the checks that any member can run before it forwards the request to the leader. */
  public void validate(IsolateLeaderRequest request) {
    RequestException.checkRange("duration_ms", durationMs(request), 1, MAX_DURATION_MS);
    if (replicator.commitPolicy().hasPrimary()) {
      throw RequestException.refused(
          "this cluster has an appointed primary, so no election would replace it; use `quorate"
              + " leader step-down`, or run `quorate replication auto-failover on` first");
    }
    requireNone();
  }

  private long durationMs(IsolateLeaderRequest request) {
    return request.hasDurationMs() ? request.getDurationMs() : defaultDurationMs;
  }

  /**
   * Isolates this node, which must be the leader, and returns as soon as the isolation has begun.
   *
   * @param status collects the status of all members
   * @throws RequestException with the outcome {@code NOT_APPLIED}
   */
  public IsolateLeaderReply isolate(
      IsolateLeaderRequest request,
      String requestedBy,
      Supplier<ClusterStatus> status,
      Deadline deadline) {
    requireNone();
    if (!busy.compareAndSet(false, true)) {
      throw RequestException.unavailable("another isolation is starting or ending; retry shortly");
    }
    try {
      return membership.withoutChanges(() -> begin(request, requestedBy, status, deadline));
    } catch (RuntimeException e) {
      release();
      throw e;
    }
  }

  private IsolateLeaderReply begin(
      IsolateLeaderRequest request,
      String requestedBy,
      Supplier<ClusterStatus> status,
      Deadline deadline) {
    long term = request.getTerm() == 0 ? replicator.leadership().term() : request.getTerm();
    requireLeaderOf(term);
    Duration detection = detectionTime(status.get());
    commitTentativeWrites(deadline);
    // If this node has lost leadership, the commit index may refer to another leader's entries.
    requireLeaderOf(term);

    long durationMs = durationMs(request);
    LeadershipIntent intent =
        LeadershipIntent.newBuilder()
            .setNodeId(replicator.self())
            .setTerm(term)
            .setTrigger("elect")
            .setRequestedBy(requestedBy)
            // Without a target, the members would take this for a resignation.
            .setTarget(replicator.self())
            .setIsolationMs(durationMs)
            .build();
    announceAndAwaitDelivery(intent);
    Deadline end = Deadline.after(Duration.ofMillis(durationMs));
    replicator.isolateUntil(end);
    LOG.warn("ignoring all peers for {} ms, requested by {}", durationMs, requestedBy);
    threads.execute(() -> finish(intent, end, detection));
    return IsolateLeaderReply.newBuilder()
        .setNode(replicator.membership().nameOf(replicator.self()))
        .setTerm(term)
        .setDurationMs(durationMs)
        .setMaxDetectionMs(detection.toMillis())
        .build();
  }

  private void requireLeaderOf(long term) {
    MembershipChanger.requireLeader(replicator);
    long current = replicator.leadership().term();
    if (current != term) {
      throw RequestException.refused(
          "the request is for the leader of %s, but the cluster is in %s; nothing was changed"
              .formatted(TermFormat.format(term), TermFormat.format(current)));
    }
  }

  /**
   * Returns how long the voters that could succeed this node may take to start an election.
   *
   * @throws RequestException {@code REFUSED} if none of them could be elected
   */
  private Duration detectionTime(ClusterStatus status) {
    long timeoutMs =
        status.getNodesList().stream()
            .filter(node -> status.getSuccessorsList().contains(node.getId()))
            .mapToLong(node -> node.getElectionTimeout().getMaxMs())
            .max()
            .orElseThrow(() -> noSuccessor(status));
    return Duration.ofMillis(2 * timeoutMs);
  }

  private RequestException noSuccessor(ClusterStatus status) {
    int voters = replicator.membership().voters().size();
    String others =
        status.getNodesList().stream()
            .filter(node -> node.getVoter() && !node.getNodeId().equals(replicator.self()))
            .map(LeaderIsolation::describe)
            .collect(Collectors.joining(", "));
    return RequestException.refused(
        "the leader was not isolated, because the others would be unable to replace it: "
            + (voters < 3
                ? "that requires 3 voters, but the cluster has " + voters
                : "that requires %d healthy voters, one of them with data and not drained, but %s"
                    .formatted(voters / 2 + 1, others)));
  }

  private static String describe(NodeStatus node) {
    boolean witness = NodeRole.of(node) == NodeRole.WITNESS;
    return node.getId() + (witness ? " (witness)" : "") + " is " + node.getState();
  }

  private void commitTentativeWrites(Deadline deadline) {
    long lastIndex = replicator.suspendTentativeAcks();
    if (replicator.commitPolicy().acknowledgesEarly()
        && !BlockingWaits.until(
            () -> replicator.commitIndex() >= lastIndex, deadline.atMost(COMMIT_TIMEOUT))) {
      throw RequestException.refused(
          "the leader could not commit its tentative puts in time, so an election could lose them;"
              + " check the replicas' lag with `quorate status`");
    }
  }

  /** A status request follows the announcement on each stream, so its response is a receipt. */
  private void announceAndAwaitDelivery(LeadershipIntent intent) {
    announcer.announce(intent);
    CompletableFuture.allOf(
            replicator.otherMemberIds().stream()
                .filter(replicator::isResponsive)
                .map(id -> probe.fetchStatus(id, ANNOUNCEMENT_TIMEOUT).handle((_, _) -> true))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  /** Cleans up after the isolation, which ends at its deadline even if this method never runs. */
  private void finish(LeadershipIntent intent, Deadline end, Duration detection) {
    try {
      BlockingWaits.until(end::isPast, end);
      resetPeerStreams.run();
      LOG.info("the isolation has ended");
      // After a short isolation, this node may not know yet that it is being replaced. Until that
      // is certain, tentative acknowledgments are unsafe, and the announcement is still needed.
      if (!BlockingWaits.until(() -> !leads(intent.getTerm()), Deadline.after(detection))) {
        announcer.announce(intent.toBuilder().clearTrigger().clearIsolationMs().build());
      }
    } finally {
      release();
    }
  }

  private boolean leads(long term) {
    Leadership now = replicator.leadership();
    return now.isLeader() && now.term() == term;
  }

  private void release() {
    replicator.resumeTentativeAcks();
    busy.set(false);
  }
}
