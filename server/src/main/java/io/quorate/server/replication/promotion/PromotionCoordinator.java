package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.QueryState;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.RestoreClusterRequest;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.PromotionTransport;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Coordinates the promotion of a member to primary. Any node can act as the coordinator, and it is
 * safe for the coordinator to crash after any of the steps, which the package documentation
 * describes. {@link PromotionPlanner} makes the decisions, and {@link PromotionExecutor} performs
 * the steps.
 *
 * <p>Thread-safe. A node runs one promotion at a time, and methods block.
 */
public final class PromotionCoordinator {
  /**
   * The advice to give an operator when only a witness has the newest log entries and no other
   * member can fetch them.
   */
  public static final String WITNESS_ADVICE =
      "If no node with data can still fetch the witness's log, stop the witness and run `quorate"
          + " recover quorum --accept-loss`; writes that exist only in its log will be lost";

  /**
   * The maximum time for which other nodes reject promotion requests because this node is already
   * coordinating one. A promotion that takes longer may be stuck, and must not block new attempts.
   */
  private static final Duration CLAIM_TIMEOUT = PromotionExecutor.CATCH_UP_TIMEOUT.plusSeconds(5);

  /**
   * How long this node waits for another node that received a promotion request at the same time to
   * notice the conflict and back off.
   */
  private static final Duration RIVAL_BACKOFF_TIMEOUT = Duration.ofMillis(500);

  private final PromotionAcceptor acceptor;
  private final String self;
  private final UnaryOperator<GroupSpec> rejoin;
  private final PromotionRpcClient rpc;
  private final InPlaceRestoreCoordinator restore;
  private final ReentrantLock promotionLock = new ReentrantLock();
  private final AtomicBoolean requestInProgress = new AtomicBoolean();

  /**
   * Whether this node has just rejoined the cluster after missing a promotion, and has yet to
   * notify the leader.
   */
  private volatile boolean rejoined;

  /**
   * Creates the coordinator for this node.
   *
   * @param self this node, whose acceptor is called directly rather than over the network
   * @param rejoin a function that asks the leader of an epoch that does not list this node to admit
   *     it, and returns the resulting group or throws a {@code RequestException}
   */
  public PromotionCoordinator(
      PromotionAcceptor acceptor,
      PeerAddress self,
      PromotionTransport transport,
      UnaryOperator<GroupSpec> rejoin) {
    this.acceptor = acceptor;
    this.self = self.id();
    this.rejoin = rejoin;
    this.rpc = new PromotionRpcClient(acceptor, self, transport);
    this.restore = new InPlaceRestoreCoordinator(rpc, this::attempt);
  }

  /**
   * Runs a promotion. A dry run returns the expected data loss and changes nothing.
   *
   * @throws RequestException if the promotion fails. Nothing has changed unless the outcome is
   *     {@code UNKNOWN} or the code is {@code ABANDONED}, which means that a member other than the
   *     requested one is now the primary
   */
  public PromotionReply promote(Promotion request) {
    long startNanos = System.nanoTime();
    PromotionReply reply =
        coordinate(
            request.node(),
            request.dryRun(),
            states -> {
              if (request.kind() == Promotion.Kind.REPLACE) {
                requireNoTemporaryPrimary(states);
              }
              return new PromotionExecutor(rpc, request, null, startNanos).run(states);
            });
    return request.dryRun() && request.kind() == Promotion.Kind.RECOVER
        ? reply.toBuilder().setUncommitted(rpc.uncommittedWrites()).build()
        : reply;
  }

  /** Changes the replication mode. Fails like {@link #promote}. */
  public PromotionReply setMode(SetReplicationModeRequest request, Duration timeout) {
    long startNanos = System.nanoTime();
    if (request.getMode().isEmpty()) {
      throw RequestException.invalid("a mode change requires a mode");
    }
    return coordinate(
        "",
        /* dryRun= */ false,
        states -> {
          requireNoTemporaryPrimary(states);
          var again =
              new Promotion(
                  Promotion.Kind.REPLACE, states.leader(), request.getAcceptLoss(), false, timeout);
          return ReplicationModeChange.run(
              request,
              states,
              change -> new PromotionExecutor(rpc, again, change, startNanos).run(states));
        });
  }

  /** Restores all members from the backup that they have staged. Fails like {@link #promote}. */
  public PromotionReply restore(RestoreClusterRequest request) {
    if (request.getTerm() <= 0) {
      throw RequestException.invalid(
          "a restore requires a positive term; found " + request.getTerm());
    }
    return coordinate("", request.getDryRun(), _ -> restore.run(request));
  }

  /**
   * Queries the members, and runs an operation on their states unless another is in progress.
   *
   * @param target the member that the operation needs, or an empty string
   */
  private PromotionReply coordinate(
      String target, boolean dryRun, Function<MemberStates, PromotionReply> operation) {
    Supplier<PromotionReply> run =
        () -> {
          rpc.redial();
          return operation.apply(queryUnlessContended(target, dryRun));
        };
    if (dryRun) {
      return run.get();
    }
    if (!requestInProgress.compareAndSet(false, true)) {
      throw promotionInProgress(
          acceptor.group().peer(self).map(GroupSpec.Member::name).orElse(self));
    }
    acceptor.announcePromotion(CLAIM_TIMEOUT);
    try {
      // This node may already be running a promotion that it started automatically. Such a
      // promotion is usually short, so wait briefly instead of rejecting the request.
      return runExclusively(PromotionRpcClient.BUSY_TIMEOUT, run);
    } finally {
      acceptor.announcePromotion(Duration.ZERO);
      requestInProgress.set(false);
    }
  }

  /**
   * Restarts a stalled promotion after this node's log has been frozen for too long. The new
   * attempt uses a higher ballot (proposal number), which preempts any other coordinator.
   *
   * @param leader the result of {@link #reachableLeader()}
   * @throws RequestException if the attempt fails, or if another member is already the appointed
   *     primary, which only an operator may replace
   */
  void resume(String leader) {
    runExclusively(
        Duration.ZERO,
        () -> {
          MemberStates states = rpc.queryStates(PromotionRpcClient.BUSY_TIMEOUT);
          if (states.hasAppointedPrimaryStarted() && !states.leader().equals(self)) {
            throw RequestException.unavailable(
                "the primary %s has not contacted this node; check that it is running and can reach this node's Raft port, or run `quorate %s` if it is lost"
                    .formatted(
                        states.name(states.leader()),
                        states.usesElections() ? "recover quorum" : "failover"));
          }
          // A request without a target would replace a leader that has responded in the meantime.
          String target = leader.isEmpty() ? reachableLeader(states) : leader;
          return new PromotionExecutor(rpc, Promotion.of(target), null, System.nanoTime())
              .run(states);
        });
  }

  private PromotionReply runExclusively(Duration limit, Supplier<PromotionReply> action) {
    Deadline deadline = Deadline.after(limit);
    while (!promotionLock.tryLock()) {
      if (deadline.isPast()) {
        throw RequestException.refused("this node is already coordinating a promotion");
      }
      PromotionRpcClient.pause(5);
    }
    try {
      return action.get();
    } finally {
      promotionLock.unlock();
    }
  }

  private static void requireNoTemporaryPrimary(MemberStates states) {
    if (states.pendingMode().isPresent()) {
      // The operator expects a fixed primary, but this promotion would end with an election.
      throw RequestException.refused(
          "the cluster has a temporary primary because a promotion has not completed; run `quorate"
              + " recover quorum` first");
    }
  }

  /**
   * Returns whether the promotion needs a replica that has not responded. The requested target is
   * always needed. Any other replica is needed if promoting without it would risk data loss.
   */
  private static boolean lacksReplica(MemberStates states, String target) {
    return (states.loss().isNone()
            ? PromotionPlanner.findMembers(states, target)
            : states.group().peers())
        .stream()
            .map(GroupSpec.Member::id)
            .anyMatch(id -> !states.byId().containsKey(id) && !id.equals(states.leader()));
  }

  /**
   * Queries the members and throws if another node is coordinating a promotion. Each coordinator
   * announces itself before it queries, so of two concurrent coordinators at least one sees the
   * other. If both do, the one with the higher id backs off. Safety depends only on the ballots,
   * not on this check.
   */
  private MemberStates queryUnlessContended(String target, boolean isPlan) {
    MemberStates states = rpc.queryStates(PromotionRpcClient.BUSY_TIMEOUT);
    states = lacksReplica(states, target) ? rpc.queryStatesWithLongTimeout() : states;
    Deadline deadline = Deadline.after(RIVAL_BACKOFF_TIMEOUT);
    long epoch = states.group().epoch();
    while (true) {
      String rival =
          states.byId().values().stream()
              .filter(PromotionStepReply::getPromoting)
              .map(PromotionStepReply::getNodeId)
              .filter(id -> isPlan || !id.equals(self))
              .min(Comparator.naturalOrder())
              .orElse(null);
      if (rival == null) {
        return states;
      }
      if (isPlan || rival.compareTo(self) < 0 || states.isAnySealed() || deadline.isPast()) {
        throw promotionInProgress(states.name(rival));
      }
      PromotionRpcClient.pause(20);
      states = rpc.queryStates(PromotionRpcClient.BUSY_TIMEOUT);
      if (states.group().epoch() != epoch) {
        throw promotionInProgress(states.name(rival));
      }
    }
  }

  private static RequestException promotionInProgress(String coordinator) {
    return RequestException.refused(
        "another promotion is in progress, coordinated by %s; check `quorate status` when it has finished"
            .formatted(coordinator));
  }

  private PromotionReply attempt(Promotion request) {
    MemberStates states = rpc.queryStates(PromotionRpcClient.BUSY_TIMEOUT);
    return new PromotionExecutor(rpc, request, null, System.nanoTime()).run(states);
  }

  /**
   * Moves this node into the cluster's latest epoch if the node has missed a promotion.
   *
   * @return whether this node was in an earlier epoch
   * @throws RequestException if a member has a diverged history, or if the leader of the latest
   *     epoch does not admit this node
   */
  public boolean followLatest() throws IOException {
    GroupSpec mine = acceptor.lastKnownGroup();
    Collection<PromotionStepReply> replies =
        rpc.queryOthers(mine, QueryState.newBuilder().setBrief(true).setRejoined(rejoined).build());
    if (replies.stream().anyMatch(reply -> isVoter(mine, reply.getNodeId()))) {
      rejoined = false;
    }
    List<GroupSpec> others =
        replies.stream()
            .map(reply -> GroupSpec.of(reply.getGroup()))
            .filter(group -> group.groupId().equals(mine.groupId()))
            .toList();
    if (others.stream().anyMatch(other -> DivergenceCheck.haveDiverged(mine, other))) {
      QueryState fullQuery = QueryState.getDefaultInstance();
      DivergenceCheck.check(
          acceptor.handle(rpc.request(fullQuery)), rpc.queryOthers(mine, fullQuery));
    }
    Optional<GroupSpec> latest =
        others.stream()
            .filter(group -> group.epoch() > mine.epoch() && acceptor.accepts(group))
            .max(Comparator.comparingLong(GroupSpec::epoch))
            .map(group -> group.peer(self).isPresent() ? group : rejoin.apply(group));
    if (latest.isPresent()) {
      PromotionStepReply reply = acceptor.handle(rpc.request(latest.get()));
      rejoined = acceptor.group().epoch() > mine.epoch();
      if (reply.hasError()) {
        throw new RequestException(reply.getError());
      }
    }
    return latest.isPresent();
  }

  /** Returns whether {@link #followLatest} has yet to tell a voter that this node has rejoined. */
  boolean mustAnnounceRejoin() {
    return rejoined;
  }

  private static boolean isVoter(GroupSpec group, String member) {
    return group.peer(member).filter(GroupSpec.Member::voter).isPresent();
  }

  /** Returns the id of the most recent leader if it responds, or an empty string otherwise. */
  String reachableLeader() {
    return reachableLeader(rpc.queryStates(PromotionRpcClient.ENTER_TIMEOUT));
  }

  private static String reachableLeader(MemberStates states) {
    return states.byId().containsKey(states.leader()) ? states.leader() : "";
  }
}
