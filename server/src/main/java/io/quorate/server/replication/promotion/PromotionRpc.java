package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.Look;
import io.quorate.proto.internal.v1.Seal;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.PendingWrites;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Quorums;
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
 * Has the members take the steps of a take-over, from any node: look, seal, enter. Each is safe to
 * be the last one. Blocks.
 */
final class PromotionRpc {
  private static final Logger LOG = LoggerFactory.getLogger(PromotionRpc.class);

  private static final Duration LOOK = Duration.ofSeconds(1);

  /** Members close their group for it, and a primary waits for its last writes. */
  private static final Duration SEAL = Duration.ofSeconds(20);

  /** A founder opens its state and its log. */
  static final Duration ENTER = Duration.ofSeconds(60);

  /** For members that are in the middle of a step. */
  static final Duration BUSY = Duration.ofSeconds(3);

  /** A member that does not respond to a liveness probe for this long is considered failed. */
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);

  private static final Executor AFTER_PROBE_INTERVAL =
      CompletableFuture.delayedExecutor(250, TimeUnit.MILLISECONDS);

  private static final Duration POLL = Duration.ofMillis(1);

  /** Members that have not entered the epoch yet open their state for an answer. */
  private static final Duration POLL_ALL = Duration.ofMillis(100);

  private final PromotionAcceptor seat;
  private final PeerAddress self;
  private final PromotionTransport members;

  PromotionRpc(PromotionAcceptor seat, PeerAddress self, PromotionTransport members) {
    this.seat = seat;
    this.self = self;
    this.members = members;
  }

  /**
   * All members, by what the one in the latest epoch says.
   *
   * @param patience with members that are just entering an epoch, which may have to copy a state
   */
  MemberStates look(Duration patience) {
    return look(patience, LOOK);
  }

  /** For a member that has just started: it reads all of its log that it has not applied yet. */
  MemberStates lookLonger() {
    return look(BUSY, BUSY);
  }

  private MemberStates look(Duration patience, Duration answer) {
    Deadline deadline = Deadline.after(patience);
    TakeOverReply own = seat.answer(request(Look.getDefaultInstance()));
    while (own.getBusy() && !deadline.isPast()) {
      own = seat.answer(request(Look.getDefaultInstance()));
    }
    if (own.hasError()) {
      throw new RequestException(own.getError());
    }
    GroupSpec group = GroupSpec.of(own.getGroup());
    while (true) {
      Map<String, TakeOverReply> replies =
          ask(group, Set.of(), request(Look.getDefaultInstance()), answer);
      if (replies.values().stream().anyMatch(TakeOverReply::getBusy) && !deadline.isPast()) {
        pause(20);
        continue;
      }
      replies.values().removeIf(TakeOverReply::getBusy);
      GroupSpec latest =
          replies.values().stream()
              .map(reply -> GroupSpec.of(reply.getGroup()))
              .max(Comparator.comparingLong(GroupSpec::epoch))
              .orElse(group);
      if (latest.epoch() <= group.epoch()) {
        MemberStates answers = new MemberStates(latest, replies);
        if (replies.isEmpty()) {
          throw RequestException.unavailable("this node is busy: try again in a moment");
        }
        return answers.withoutRemoved();
      }
      group = latest;
    }
  }

  /** So that the next look misses nobody who has just come back. */
  void redial() {
    seat.group().peers().forEach(member -> members.redial(member.grpc()));
  }

  /** What the other members of the group say to that, which may be brief. */
  Collection<TakeOverReply> others(GroupSpec group, Look look) {
    return ask(group, Set.of(self.id()), request(look), LOOK).values();
  }

  /** What the longest log has beyond all that any member knows to be committed. */
  PendingWrites pending() {
    MemberStates now = look(BUSY);
    long held = now.byId().values().stream().mapToLong(TakeOverReply::getHeldIndex).max().orElse(0);
    TakeOverRequest request = request(Look.newBuilder().setPendingAfter(held).build());
    return now.group()
        .peer(now.best().getNodeId())
        .flatMap(best -> answer(ask(best, request, SEAL)))
        .filter(TakeOverReply::hasPending)
        .orElseThrow(
            () ->
                RequestException.unavailable(
                    now.best().getName() + " does not tell its last writes: ask again"))
        .getPending();
  }

  /**
   * Who leads first, so that its last writes reach the target. If it is not sealed, the others are
   * only where they are enough without it.
   *
   * @throws RequestException with nobody sealed, when it refuses and they are not
   */
  MemberStates seal(MemberStates before, Ballot ballot, String target, boolean elected) {
    Seal.Builder seal = Seal.newBuilder();
    seal.getBallotBuilder().setEpoch(ballot.epoch()).setId(ballot.id());
    Map<String, TakeOverReply> replies = new TreeMap<>();
    String leader = before.leader();
    if (before.byId().containsKey(leader)) {
      GroupSpec.Member member = before.group().peer(leader).orElseThrow();
      Seal last = seal.clone().setSuccessor(target).build();
      CompletableFuture<TakeOverReply> pending = ask(member, request(last), SEAL);
      Optional<TakeOverReply> reply = answer(pending);
      if (reply.isEmpty() && !sufficesWithout(before, leader)) {
        if (pending.state() == Future.State.SUCCESS
            && pending.resultNow().getError().getCode() == ErrorCode.REFUSED) {
          throw new RequestException(pending.resultNow().getError());
        }
        return new MemberStates(before.group(), replies);
      }
      reply.ifPresent(given -> replies.put(leader, given));
      if (reply.isPresent() && !elected && sufficesWith(before, leader, target)) {
        replies.put(target, reply.get().toBuilder().setNodeId(target).setServes(false).build());
        return new MemberStates(before.group(), replies);
      }
    }
    Set<String> asked = new HashSet<>(Set.of(leader));
    before.group().peers().stream()
        .map(GroupSpec.Member::id)
        .filter(id -> !before.byId().containsKey(id))
        .forEach(asked::add);
    replies.putAll(ask(before.group(), asked, request(seal.build()), SEAL));
    return new MemberStates(before.group(), replies);
  }

  private static boolean sufficesWithout(MemberStates before, String leader) {
    Set<String> others = new HashSet<>(before.byId().keySet());
    others.remove(leader);
    return Quorums.mayFound(before.inDoubt(), others);
  }

  /**
   * Whether the primary and its successor are enough. The successor is sealed by founding the
   * epoch, which it refuses if it has not the whole log of the primary.
   */
  private static boolean sufficesWith(MemberStates before, String leader, String target) {
    TakeOverReply successor = before.byId().get(target);
    if (leader.equals(target) || successor == null) {
      return false;
    }
    Set<String> both = Set.of(leader, target);
    return !before.isAnySealed()
        && before.byId().values().stream().allMatch(reply -> reply.getFloorTerm() == 0)
        && GroupSpec.of(successor.getGroup()).epochId().equals(before.group().epochId())
        && !before.last().elected()
        && Quorums.isHeld(before.last(), both)
        && Quorums.mayFound(before.inDoubt(), both);
  }

  /** The answer is the member's, once it has entered the epoch. */
  CompletableFuture<TakeOverReply> enter(GroupSpec.Member member, GroupSpec next) {
    return ask(member, request(next), ENTER);
  }

  /**
   * Waits until a member takes writes in the epoch, or in a later one. As a rule that is the
   * founder. The others are asked once that takes long, or where the founder cannot lead: if it has
   * died another one is elected.
   *
   * @param entering the answers of those that were told to enter
   * @param needsFounder whether to return early if the founder stops responding, so that the caller
   *     can start another attempt
   */
  void awaitServing(
      GroupSpec next,
      MemberStates sealed,
      Deadline deadline,
      List<CompletableFuture<TakeOverReply>> entering,
      boolean needsFounder) {
    String founder = Objects.requireNonNull(next.lineage()).founding().primary();
    Deadline patience = Deadline.after(sealed.witnesses().contains(founder) ? Duration.ZERO : LOOK);
    while (!deadline.isPast()) {
      boolean all = patience.isPast();
      if (next.peers().stream()
          .filter(member -> all || member.id().equals(founder))
          .map(member -> answer(ask(member, request(Look.getDefaultInstance()), LOOK)))
          .flatMap(Optional::stream)
          .filter(reply -> GroupSpec.of(reply.getGroup()).epoch() >= next.epoch())
          .anyMatch(TakeOverReply::getServes)) { // not while it is busy
        return;
      }
      if (all && needsFounder && !responds(next.peer(founder).orElseThrow())) {
        return;
      }
      pause((all ? POLL_ALL : POLL).toMillis());
    }
    LOG.warn(
        "nobody takes writes in epoch {} yet; {} of {} members have entered it",
        next.epoch(),
        entering.stream().filter(CompletableFuture::isDone).count(),
        entering.size());
  }

  TakeOverRequest request(Look look) {
    return TakeOverRequest.newBuilder().setClusterId(seat.group().groupId()).setLook(look).build();
  }

  private TakeOverRequest request(Seal seal) {
    return TakeOverRequest.newBuilder().setClusterId(seat.group().groupId()).setSeal(seal).build();
  }

  TakeOverRequest request(GroupSpec enter) {
    return TakeOverRequest.newBuilder()
        .setClusterId(seat.group().groupId())
        .setEnter(enter.toProto())
        .build();
  }

  /** Who answers without a refusal, by id. */
  private Map<String, TakeOverReply> ask(
      GroupSpec group, Set<String> except, TakeOverRequest request, Duration patience) {
    Map<String, CompletableFuture<TakeOverReply>> pending = new TreeMap<>();
    for (GroupSpec.Member member : group.peers()) {
      if (!except.contains(member.id())) {
        pending.put(member.id(), ask(member, request, patience));
      }
    }
    Map<String, TakeOverReply> replies = new TreeMap<>();
    pending.forEach(
        (id, reply) ->
            answer(reply)
                .filter(given -> given.getNodeId().equals(id)) // else it has taken its place
                .ifPresent(given -> replies.put(id, given)));
    return replies;
  }

  private CompletableFuture<TakeOverReply> ask(
      GroupSpec.Member member, TakeOverRequest request, Duration patience) {
    if (member.id().equals(self.id())) {
      return CompletableFuture.supplyAsync(
          () -> seat.answer(request),
          task -> NodeThreads.platform().name("quorate-take-over").start(task));
    }
    CompletableFuture<TakeOverReply> reply = members.ask(member.grpc(), request, patience);
    if (patience.compareTo(PROBE_TIMEOUT) > 0) {
      failIfSilent(member, reply);
    }
    return reply;
  }

  /**
   * Probes the member until its reply arrives, and fails the reply if a probe fails. Long timeouts
   * are meant for a member that is working; writes must not wait that long for a frozen one.
   */
  private void failIfSilent(GroupSpec.Member member, CompletableFuture<TakeOverReply> reply) {
    AFTER_PROBE_INTERVAL.execute(
        () -> {
          if (reply.isDone()) {
            return;
          }
          NodeThreads.whenDone(
              probe(member),
              (_, failure) -> {
                if (failure == null) {
                  failIfSilent(member, reply);
                } else {
                  reply.completeExceptionally(failure);
                }
              });
        });
  }

  private boolean responds(GroupSpec.Member member) {
    return probe(member).handle((_, failure) -> failure == null).join();
  }

  /** A member responds to this request immediately, even in the middle of a step. */
  private CompletableFuture<TakeOverReply> probe(GroupSpec.Member member) {
    return ask(member, request(Look.newBuilder().setBriefly(true).build()), PROBE_TIMEOUT);
  }

  static Optional<TakeOverReply> answer(CompletableFuture<TakeOverReply> pending) {
    try {
      TakeOverReply reply = pending.join();
      if (reply.hasError() && !reply.getBusy()) {
        LOG.info("{} refuses: {}", reply.getName(), reply.getError().getMessage());
        return Optional.empty();
      }
      return Optional.of(reply);
    } catch (CompletionException silent) {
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
