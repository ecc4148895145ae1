package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.internal.v1.QueryState;
import io.quorate.proto.internal.v1.Seal;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.UncommittedWrites;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.PromotionTransport;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.QuorumCalculator;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the requests of a promotion to the members: query state, seal (promise a ballot and freeze
 * the log), and enter the new epoch. Runs on the coordinator, which may be any node and may safely
 * crash after any request. Methods block unless they return a future.
 */
final class PromotionRpcClient {
  private static final Logger LOG = LoggerFactory.getLogger(PromotionRpcClient.class);

  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(1);

  /**
   * The timeout for a request to freeze a member's log. To serve it, the member closes its Raft
   * group, and a primary first finishes its in-flight writes.
   */
  private static final Duration SEAL_TIMEOUT = Duration.ofSeconds(20);

  /** The same timeout for a leader that is unfit to lead, and that the promotion does not need. */
  private static final Duration UNFIT_SEAL_TIMEOUT = PromotionAcceptor.DRAIN_TIMEOUT.plusSeconds(1);

  /**
   * The timeout for the request that completes a promotion on a member. It is long because the new
   * primary must open its state store and log.
   */
  static final Duration ENTER_TIMEOUT = Duration.ofSeconds(60);

  /**
   * How long the promotion coordinator waits for members that are still executing an earlier
   * promotion request.
   */
  static final Duration BUSY_TIMEOUT = Duration.ofSeconds(3);

  /** A member that does not respond to a liveness probe for this long is considered failed. */
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);

  private static final Executor AFTER_PROBE_INTERVAL =
      CompletableFuture.delayedExecutor(250, TimeUnit.MILLISECONDS);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

  /**
   * The interval for polling all members while waiting for a promotion to take effect. Polling them
   * is more expensive than polling only the new primary, because a member whose log is still frozen
   * must open its state store to respond.
   */
  private static final Duration POLL_ALL_INTERVAL = Duration.ofMillis(100);

  private final PromotionAcceptor acceptor;
  private final PeerAddress self;
  private final PromotionTransport transport;

  PromotionRpcClient(PromotionAcceptor acceptor, PeerAddress self, PromotionTransport transport) {
    this.acceptor = acceptor;
    this.self = self;
    this.transport = transport;
  }

  /**
   * Queries the state of all members, using the member list of the latest epoch that any of them
   * reports.
   *
   * @param busyTimeout how long to wait for members that are busy entering an epoch, which may
   *     involve copying a snapshot
   */
  MemberStates queryStates(Duration busyTimeout) {
    return queryStates(busyTimeout, QUERY_TIMEOUT);
  }

  /**
   * Queries the state of all members with a longer timeout than {@link #queryStates}. This allows
   * for a member that has just started, which must read all of its unapplied log entries before it
   * can respond.
   */
  MemberStates queryStatesWithLongTimeout() {
    return queryStates(BUSY_TIMEOUT, BUSY_TIMEOUT);
  }

  private MemberStates queryStates(Duration busyTimeout, Duration replyTimeout) {
    Deadline deadline = Deadline.after(busyTimeout);
    PromotionStepReply own = acceptor.handle(request(QueryState.getDefaultInstance()));
    while (own.getBusy() && !deadline.isPast()) {
      own = acceptor.handle(request(QueryState.getDefaultInstance()));
    }
    if (own.hasError()) {
      throw new RequestException(own.getError());
    }
    GroupSpec group = GroupSpec.of(own.getGroup());
    while (true) {
      Map<String, PromotionStepReply> replies =
          send(group, Set.of(), request(QueryState.getDefaultInstance()), replyTimeout);
      if (replies.values().stream().anyMatch(PromotionStepReply::getBusy) && !deadline.isPast()) {
        pause(20);
        continue;
      }
      replies.values().removeIf(PromotionStepReply::getBusy);
      GroupSpec latest =
          replies.values().stream()
              .map(reply -> GroupSpec.of(reply.getGroup()))
              .max(Comparator.comparingLong(GroupSpec::epoch))
              .orElse(group);
      if (latest.epoch() <= group.epoch()) {
        MemberStates states = new MemberStates(latest, replies);
        if (replies.isEmpty()) {
          throw RequestException.unavailable("this node is busy: try again in a moment");
        }
        return states.withoutRemoved();
      }
      group = latest;
    }
  }

  /**
   * Reconnects to all members, so that the next query reaches any member that has just restarted.
   */
  void redial() {
    acceptor.group().peers().forEach(member -> transport.redial(member.grpc()));
  }

  /**
   * Asks all other members of the Raft group for their replication state, and returns their
   * replies.
   */
  Collection<PromotionStepReply> queryOthers(GroupSpec group, QueryState query) {
    return send(group, Set.of(self.id()), request(query), QUERY_TIMEOUT).values();
  }

  /** Returns the writes in the most up-to-date log that no member knows to be committed. */
  UncommittedWrites uncommittedWrites() {
    MemberStates states = queryStates(BUSY_TIMEOUT);
    long highWatermark =
        states.byId().values().stream()
            .mapToLong(PromotionStepReply::getHighWatermarkIndex)
            .max()
            .orElse(0);
    PromotionStepRequest request =
        request(QueryState.newBuilder().setUncommittedAfter(highWatermark).build());
    return states
        .group()
        .peer(states.best().getNodeId())
        .flatMap(best -> awaitReply(send(best, request, SEAL_TIMEOUT)))
        .filter(PromotionStepReply::hasUncommitted)
        .orElseThrow(() ->
            RequestException.unavailable(
                states.best().getName() + " did not report its uncommitted writes; try again"))
        .getUncommitted();
  }

  /**
   * Asks the members to promise the ballot (as in Paxos) and freeze their logs, and returns their
   * states. The leader is asked first, so that its last writes reach the member to promote. If that
   * request fails, the other members are asked only if they form a quorum without the leader.
   *
   * @throws RequestException if the leader rejects the request and the other members are not a
   *     quorum; no log is frozen in that case
   */
  MemberStates seal(MemberStates before, Ballot ballot, String target, boolean elected) {
    Seal.Builder seal = Seal.newBuilder();
    seal.getBallotBuilder().setEpoch(ballot.epoch()).setId(ballot.id());
    Map<String, PromotionStepReply> replies = new TreeMap<>();
    String leader = before.leader();
    PromotionStepReply reported = before.byId().get(leader);
    if (reported != null) {
      GroupSpec.Member member = before.group().peer(leader).orElseThrow();
      Seal last = seal.clone().setSuccessor(target).build();
      boolean dispensable =
          !reported.getIneligibleReason().isEmpty()
              && !leader.equals(target)
              && before.isQuorumWithoutLeader();
      CompletableFuture<PromotionStepReply> pending =
          send(member, request(last), dispensable ? UNFIT_SEAL_TIMEOUT : SEAL_TIMEOUT);
      Optional<PromotionStepReply> reply = awaitReply(pending);
      if (reply.isEmpty() && !before.isQuorumWithoutLeader()) {
        if (pending.state() == Future.State.SUCCESS
            && pending.resultNow().getError().getCode() == ErrorCode.REFUSED) {
          throw new RequestException(pending.resultNow().getError());
        }
        return new MemberStates(before.group(), replies);
      }
      reply.ifPresent(received -> replies.put(leader, received));
      if (reply.isPresent() && !elected && isQuorumWithSuccessor(before, leader, target)) {
        replies.put(target, reply.get().toBuilder().setNodeId(target).setServing(false).build());
        return new MemberStates(before.group(), replies);
      }
    }
    Set<String> skipped = new HashSet<>(Set.of(leader));
    before.group().peers().stream()
        .map(GroupSpec.Member::id)
        .filter(id -> !before.byId().containsKey(id))
        .forEach(skipped::add);
    replies.putAll(send(before.group(), skipped, request(seal.build()), SEAL_TIMEOUT));
    return new MemberStates(before.group(), replies);
  }

  /**
   * Returns whether the primary and its successor alone form a quorum. In that case the coordinator
   * can skip the request that freezes the successor's log. The successor freezes its log when it is
   * asked to become the primary, and refuses unless it has the old primary's entire log.
   */
  private static boolean isQuorumWithSuccessor(MemberStates before, String leader, String target) {
    PromotionStepReply successor = before.byId().get(target);
    if (leader.equals(target) || successor == null) {
      return false;
    }
    Set<String> both = Set.of(leader, target);
    return !before.isAnySealed()
        && before.byId().values().stream().allMatch(reply -> reply.getFloorTerm() == 0)
        && GroupSpec.of(successor.getGroup()).epochId().equals(before.group().epochId())
        && !before.latestInSyncSet().elected()
        && QuorumCalculator.meetsWriteQuorum(before.latestInSyncSet(), both)
        && QuorumCalculator.canStartEpoch(before.inDoubt(), both);
  }

  /**
   * Asks a member to enter the new epoch, which completes the promotion on that member. The future
   * completes with the member's reply.
   */
  CompletableFuture<PromotionStepReply> enter(GroupSpec.Member member, GroupSpec next) {
    return send(member, request(next), ENTER_TIMEOUT);
  }

  /**
   * Waits until a member accepts writes in the given epoch or a later one. That member is normally
   * the epoch's first primary. The other members are polled too if this takes long or if the first
   * primary cannot be the leader, because another member may be elected instead.
   *
   * @param entering the pending replies of the members that were asked to enter the epoch
   * @param needsFirstPrimary whether to return early if the first primary stops responding, so that
   *     the caller can start another attempt
   */
  void awaitServing(
      GroupSpec next,
      MemberStates sealed,
      Deadline deadline,
      List<CompletableFuture<PromotionStepReply>> entering,
      boolean needsFirstPrimary) {
    String firstPrimary = Objects.requireNonNull(next.history()).initialSet().primary();
    Deadline pollAllAfter =
        Deadline.after(sealed.witnesses().contains(firstPrimary) ? Duration.ZERO : QUERY_TIMEOUT);
    while (!deadline.isPast()) {
      boolean all = pollAllAfter.isPast();
      if (next.peers().stream()
          .filter(member -> all || member.id().equals(firstPrimary))
          .map(member ->
              awaitReply(send(member, request(QueryState.getDefaultInstance()), QUERY_TIMEOUT)))
          .flatMap(Optional::stream)
          .filter(reply -> GroupSpec.of(reply.getGroup()).epoch() >= next.epoch())
          .anyMatch(PromotionStepReply::getServing)) {
        return;
      }
      if (all && needsFirstPrimary && !responds(next.peer(firstPrimary).orElseThrow())) {
        return;
      }
      pause((all ? POLL_ALL_INTERVAL : POLL_INTERVAL).toMillis());
    }
    LOG.warn(
        "no member is accepting writes in epoch {} yet; {} of {} members have entered it",
        next.epoch(),
        entering.stream().filter(CompletableFuture::isDone).count(),
        entering.size());
  }

  private PromotionStepRequest.Builder newRequest() {
    return PromotionStepRequest.newBuilder().setClusterId(acceptor.group().groupId());
  }

  PromotionStepRequest request(QueryState query) {
    return newRequest().setQuery(query).build();
  }

  private PromotionStepRequest request(Seal seal) {
    return newRequest().setSeal(seal).build();
  }

  PromotionStepRequest request(GroupSpec enter) {
    return newRequest().setEnter(enter.toProto()).build();
  }

  /**
   * Sends the request to the members and returns their replies by peer id, omitting failures and
   * rejections.
   */
  private Map<String, PromotionStepReply> send(
      GroupSpec group, Set<String> except, PromotionStepRequest request, Duration timeout) {
    Map<String, CompletableFuture<PromotionStepReply>> pending = new TreeMap<>();
    for (GroupSpec.Member member : group.peers()) {
      if (!except.contains(member.id())) {
        pending.put(member.id(), send(member, request, timeout));
      }
    }
    Map<String, PromotionStepReply> replies = new TreeMap<>();
    pending.forEach((id, reply) ->
        awaitReply(reply)
            // Check the sender's ID, because a new node may have reused the member's address.
            .filter(received -> received.getNodeId().equals(id))
            .ifPresent(received -> replies.put(id, received)));
    return replies;
  }

  private CompletableFuture<PromotionStepReply> send(
      GroupSpec.Member member, PromotionStepRequest request, Duration timeout) {
    if (member.id().equals(self.id())) {
      // A query may have to open the state store, and this node may be the only one that is left.
      Duration limit = request.hasQuery() ? SEAL_TIMEOUT : timeout;
      return CompletableFuture.supplyAsync(
              () -> acceptor.handle(request),
              task -> NodeThreads.platform().name("quorate-promotion").start(task))
          .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
    }
    CompletableFuture<PromotionStepReply> reply = transport.send(member.grpc(), request, timeout);
    if (timeout.compareTo(PROBE_TIMEOUT) > 0) {
      failIfUnresponsive(member, reply);
    }
    return reply;
  }

  /**
   * Probes the member for liveness until its reply arrives, and fails the reply if a probe fails.
   * Promotion requests have long timeouts to allow for slow steps, but writes must not stay
   * unavailable that long because of a hung member.
   */
  private void failIfUnresponsive(
      GroupSpec.Member member, CompletableFuture<PromotionStepReply> reply) {
    AFTER_PROBE_INTERVAL.execute(() -> {
      if (reply.isDone()) {
        return;
      }
      NodeThreads.whenDone(
          probe(member),
          (_, failure) -> {
            if (failure == null) {
              failIfUnresponsive(member, reply);
            } else {
              reply.completeExceptionally(failure);
            }
          });
    });
  }

  private boolean responds(GroupSpec.Member member) {
    return probe(member).handle((_, failure) -> failure == null).join();
  }

  /**
   * Sends a liveness probe. A member responds immediately, even while it is executing another
   * promotion request.
   */
  private CompletableFuture<PromotionStepReply> probe(GroupSpec.Member member) {
    return send(member, request(QueryState.newBuilder().setBrief(true).build()), PROBE_TIMEOUT);
  }

  static Optional<PromotionStepReply> awaitReply(CompletableFuture<PromotionStepReply> pending) {
    try {
      PromotionStepReply reply = pending.join();
      if (reply.hasError() && !reply.getBusy()) {
        LOG.info(
            "{} rejected a promotion request: {}", reply.getName(), reply.getError().getMessage());
        return Optional.empty();
      }
      return Optional.of(reply);
    } catch (CompletionException e) {
      return Optional.empty();
    }
  }

  static void pause(long ms) {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw RequestException.unavailable("the node is stopping");
    }
  }
}
