package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.Look;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.Reign;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Quorums.Loss;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes another member the primary, from any node. The steps are those of the package's note; each
 * is safe to be the last one. One at a time. Blocks.
 */
public final class PromotionCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(PromotionCoordinator.class);

  /** What is left to do where nobody with data can get what a witness has. */
  public static final String WITHOUT_WITNESS =
      "If no node with data can get the log of the witness any more, stop the witness, then quorate"
          + " recover apply --accept-loss: the writes that only its log has are lost";

  /** A target that lacks fewer entries has them in some milliseconds. */
  private static final long CLOSE = 100;

  /** As long as it takes a target to get what it lacks now, nobody takes writes. */
  static final long LATE = 1000;

  private static final Duration CATCH_UP = Duration.ofSeconds(10);

  /** A take-over that lasts longer may be stuck, and keeps no other node from making one. */
  private static final Duration CLAIM = CATCH_UP.plusSeconds(5);

  /** For a node that was asked at the same moment, and sees this one. */
  private static final Duration GIVE_WAY = Duration.ofMillis(500);

  /** Once more where another member had the longest log, once where somebody else was quicker. */
  private static final int ATTEMPTS = 4;

  private final PromotionAcceptor seat;
  private final String self;
  private final UnaryOperator<GroupSpec> rejoin;
  private final PromotionRpc steps;
  private final InPlaceRestoreCoordinator restore;
  private final ReentrantLock busy = new ReentrantLock();
  private final AtomicBoolean asked = new AtomicBoolean();

  /** Whether this node has left an older epoch on its own and has yet to notify the leader. */
  private volatile boolean rejoined;

  /**
   * @param self this node, which is asked without the network
   * @param rejoin an epoch that does not list this node → the group to which its leader admits the
   *     node; throws RequestException
   */
  public PromotionCoordinator(
      PromotionAcceptor seat,
      PeerAddress self,
      PromotionTransport members,
      UnaryOperator<GroupSpec> rejoin) {
    this.seat = seat;
    this.self = self.id();
    this.rejoin = rejoin;
    this.steps = new PromotionRpc(seat, self, members);
    this.restore = new InPlaceRestoreCoordinator(steps, this::attempt);
  }

  /**
   * Makes the node that the request names the primary, or has all go back to a backup; or says what
   * that would cost.
   *
   * @throws RequestException with nothing changed, unless its outcome is unknown, or it is
   *     ABANDONED: then another member than the one that was wanted is the primary
   */
  public PromotionReply promote(PromotionRequest request) {
    if (request.getPlan()) {
      PromotionReply plan = run(request);
      return request.getRecovery() ? plan.toBuilder().setPending(steps.pending()).build() : plan;
    }
    if (!asked.compareAndSet(false, true)) {
      throw underWay(seat.group().peer(self).map(GroupSpec.Member::name).orElse(self));
    }
    seat.promotesFor(CLAIM);
    try {
      return alone(
          PromotionRpc.BUSY, () -> run(request)); // an attempt of its own is short, as a rule
    } finally {
      seat.promotesFor(Duration.ZERO);
      asked.set(false);
    }
  }

  /** For a member that has waited too long: it outbids whoever is at it. */
  void resume(String leader) {
    alone(Duration.ZERO, () -> attempt(PromotionRequest.newBuilder().setNode(leader).build()));
  }

  private PromotionReply alone(Duration limit, Supplier<PromotionReply> takeOver) {
    Deadline patience = Deadline.after(limit);
    while (!busy.tryLock()) {
      if (patience.isPast()) {
        throw RequestException.refused("this node is making a member the primary already");
      }
      PromotionRpc.pause(5);
    }
    try {
      return takeOver.get();
    } finally {
      busy.unlock();
    }
  }

  private PromotionReply run(PromotionRequest request) {
    Deed deed = new Deed();
    steps.redial();
    MemberStates now = lookWithoutRival(request);
    if (!request.getMode().isEmpty()) {
      return ModeChange.run(
          request,
          now,
          (promotion, change) -> {
            deed.modeChange = change;
            return attempt(promotion, now, deed);
          });
    }
    return request.getBackupIndex() > 0 ? restore.run(request) : attempt(request, now, deed);
  }

  /** Whether a replica has not answered that is the one that is named, or whose silence costs. */
  private static boolean lacksReplica(MemberStates now, PromotionRequest request) {
    return (now.loss().isNone() ? named(now, request.getNode()) : now.group().peers())
        .stream()
            .map(GroupSpec.Member::id)
            .anyMatch(id -> !now.byId().containsKey(id) && !id.equals(now.leader()));
  }

  private static List<GroupSpec.Member> named(MemberStates now, String node) {
    return now.group().peers().stream()
        .filter(
            peer -> peer.id().equals(node) || peer.name().equals(node) || peer.grpc().equals(node))
        .toList();
  }

  /**
   * Each node says that it promotes before it looks, so of two at least one sees the other. If both
   * do, the one with the higher id gives way. Safety does not rest on this, but on the ballots.
   */
  private MemberStates lookWithoutRival(PromotionRequest request) {
    boolean isPlan = request.getPlan();
    MemberStates now = steps.look(PromotionRpc.BUSY);
    now = lacksReplica(now, request) ? steps.lookLonger() : now;
    Deadline patience = Deadline.after(GIVE_WAY);
    long epoch = now.group().epoch();
    while (true) {
      String rival =
          now.byId().values().stream()
              .filter(TakeOverReply::getPromoting)
              .map(TakeOverReply::getNodeId)
              .filter(id -> isPlan || !id.equals(self))
              .min(Comparator.naturalOrder())
              .orElse(null);
      if (rival == null) {
        return now;
      }
      if (isPlan || rival.compareTo(self) < 0 || now.isAnySealed() || patience.isPast()) {
        throw underWay(now.name(rival));
      }
      PromotionRpc.pause(20);
      now = steps.look(PromotionRpc.BUSY);
      if (now.group().epoch() != epoch) {
        throw underWay(now.name(rival));
      }
    }
  }

  private static RequestException underWay(String driver) {
    return RequestException.refused(
        "another promotion is under way, through %s: see quorate status when it has ended"
            .formatted(driver));
  }

  /** What a take-over has done so far. */
  private static final class Deed {
    /** Members may have been sealed: no failure may say that nothing has changed. */
    boolean begun;

    /** Name of the member that is to be the primary; empty = the members are to elect. */
    String wanted = "";

    /** The last epoch that a member was told to found; 0 = none. */
    long founded;

    /** Id of the target, if the last epoch was founded without it. */
    String unsealed = "";

    /** Why that target was not sealed; completes a sentence that starts with its name. */
    String unsealedBecause = "";

    /** Further sentences on what was accepted, and on the rule. */
    String lost = "";

    String lowered = "";

    /** The mode of the next epoch; null keeps the current one. */
    @Nullable ModeChange modeChange;

    /** Whether a member took writes until it began. */
    boolean planned;

    /** Of the request; of the first seal where it is planned. By {@link System#nanoTime}. */
    long since = System.nanoTime();

    PromotionReply done(PromotionReply.Builder reply, MemberStates now, String remark) {
      PromotionReply done =
          PromotionCoordinator.done(
              reply, now, Duration.ofNanos(System.nanoTime() - since), planned);
      return done.toBuilder().setMessage(done.getMessage() + remark + lost + lowered).build();
    }
  }

  private PromotionReply attempt(PromotionRequest request) {
    return attempt(request, steps.look(PromotionRpc.BUSY), new Deed());
  }

  private PromotionReply attempt(PromotionRequest request, MemberStates first, Deed deed) {
    try {
      return attempts(request, first, deed);
    } catch (RequestException trouble) {
      throw deed.begun
          ? PromotionFailure.of(steps, deed.wanted, deed.founded, deed.lost + deed.lowered, trouble)
          : trouble;
    }
  }

  private PromotionReply attempts(PromotionRequest request, MemberStates first, Deed deed) {
    String former = "";
    String target = "";
    String hindrance = "";
    Set<String> stated = Set.of();
    Deadline patience = Deadline.after(CATCH_UP);
    if (request.getTimeoutMs() > 0) { // the refusal is to reach the caller
      patience = patience.orEarlier(Deadline.after(Duration.ofMillis(request.getTimeoutMs() / 2)));
    }
    for (int attempt = 1; ; attempt++) {
      MemberStates now = attempt == 1 ? first : steps.look(PromotionRpc.BUSY);
      if (attempt == 1 && request.getRecovery() && !now.last().elected()) {
        throw RequestException.refused(
            "recovery is for members that elect their leader, and this cluster has one primary, %s: quorate replication promote makes a member the primary"
                .formatted(now.name(now.leader())));
      }
      boolean elected = isElected(request, now);
      target = attempt == 1 ? target(now, request, elected) : target;
      stated = attempt == 1 ? Set.copyOf(now.byId().keySet()) : stated;
      while (!request.getPlan() && !elected && lacks(now, target) > CLOSE && !patience.isPast()) {
        PromotionRpc.pause(20); // writes go on meanwhile
        now = steps.look(PromotionRpc.BUSY);
      }
      if (attempt == 1 && !now.byId().keySet().containsAll(stated)) {
        throw RequestException.refused(
            "a member has stopped answering while %s caught up: ask again"
                .formatted(now.name(target)));
      }
      if (!elected && !now.witnesses().isEmpty()) {
        throw RequestException.refused(
            "%s votes and keeps no data, so it cannot follow a primary: quorate node remove first"
                .formatted(now.names(now.witnesses())));
      }
      now.checkData();
      Loss loss = now.loss();
      now.checkConflicts();
      former = attempt == 1 ? now.name(now.leader()) : former;
      deed.wanted = attempt == 1 && !elected ? now.name(target) : deed.wanted;
      PromotionReply.Builder reply =
          PromotionReply.newBuilder().setFrom(former).setTo(now.name(target));
      if (isDone(now, target, elected)
          && (deed.modeChange == null || deed.modeChange.isRecordedIn(now))) {
        if (attempt > 1) {
          if (!elected
              && !now.name(target).equals(deed.wanted)
              && !isAnyWelcome(request, now, former)) {
            throw RequestException.unavailable(hindrance);
          }
          return deed.done(reply, now, "");
        }
        // A member that was left sealed comes back with a new epoch only.
        if (!now.isAnySealed()) {
          throw RequestException.refused(
              elected
                  ? "this cluster elects its leader, and has one: quorate leader transfer names"
                      + " another"
                  : now.name(target) + " is the primary already");
        }
      }
      if (attempt == 1 && now.isStuck(target)) {
        throw RequestException.refused(
            "members are changing, and only %s has the newest log, so the others must elect a leader first. %s"
                .formatted(now.name(now.founder(target)), WITHOUT_WITNESS));
      }
      Optional<String> obstacle =
          elected ? Optional.empty() : obstacle(now, target, request.getPlan());
      if (obstacle.isEmpty() && !elected && deed.unsealed.equals(target)) {
        obstacle = Optional.of(now.name(target) + deed.unsealedBecause);
      }
      if (obstacle.isPresent()) {
        if (attempt == 1) {
          throw RequestException.refused(obstacle.get());
        }
        hindrance = obstacle.get();
        if (now.serves(now.leader())) { // it had the longest log
          if (!isAnyWelcome(request, now, former)) {
            throw RequestException.unavailable(hindrance);
          }
          return deed.done(reply, now, ". " + hindrance);
        }
        target = now.founder(""); // any is better than none
      }
      if (request.getPlan()) {
        return reply
            .setEpoch(now.group().epoch())
            .setMessage(now.statement(target, elected))
            .build();
      }
      // What was accepted is what the first look has said.
      if (!loss.isNone() && !(request.getAcceptLoss() && now.byId().keySet().containsAll(stated))) {
        throw RequestException.refused(
            attempt == 1
                ? now.statement(target, elected) + ". Accept that with --accept-loss (accept_loss)"
                : "too few members answer to go on without a loss");
      }
      if (attempt > ATTEMPTS) {
        throw RequestException.of(
            ErrorCode.UNAVAILABLE,
            Outcome.UNKNOWN,
            "%d attempts have failed%s"
                .formatted(
                    ATTEMPTS,
                    now.witnesses().contains(now.founder(target)) ? ". " + WITHOUT_WITNESS : ""));
      }
      if (attempt == 1 && now.serves(now.leader())) {
        deed.planned = true;
        deed.since = System.nanoTime();
      }
      begin(now, target, elected, request.getAcceptLoss(), deed);
      if (attempt > 1) { // two that do this at once would outbid each other for ever
        PromotionRpc.pause(ThreadLocalRandom.current().nextLong(50, 500));
      }
    }
  }

  /** Whether the member that leads is as good as the one that was to: nobody was named. */
  private static boolean isAnyWelcome(PromotionRequest request, MemberStates now, String former) {
    return request.getNode().isEmpty()
        && !now.last().elected()
        && (request.getReign() == Reign.APPOINTED || !now.name(now.leader()).equals(former));
  }

  /** Who is late has caught up by the time of the deed, as a rule. */
  private static Optional<String> obstacle(MemberStates now, String target, boolean isPlan) {
    return unfit(now, target).or(() -> isPlan ? Optional.empty() : late(now, target));
  }

  /** Why the target could take no writes, while another member could, or does. */
  private static Optional<String> unfit(MemberStates now, String target) {
    return Optional.ofNullable(now.byId().get(target))
        .filter(successor -> !successor.getUnfit().isEmpty())
        .filter(successor -> !target.equals(now.leader())) // which may be all that is left to do
        .filter(
            successor -> now.byId().values().stream().anyMatch(other -> other.getUnfit().isEmpty()))
        .map(
            successor ->
                "%s cannot be the primary: %s"
                    .formatted(successor.getName(), successor.getUnfit()));
  }

  /** Why nobody would take writes for a while if the target took over from a primary. */
  private static Optional<String> late(MemberStates now, String target) {
    if (now.serves(now.leader()) && !now.byId().containsKey(target)) {
      return Optional.of(now.name(target) + " does not answer any more");
    }
    long missing = lacks(now, target);
    return missing <= LATE
        ? Optional.empty()
        : Optional.of(
            "%s lacks %,d entries that %s has. Promote it once it has caught up (quorate replication status shows it), or name another node"
                .formatted(now.name(target), missing, now.best().getName()));
  }

  /** Entries that a primary has, and the target has not; 0 = there is none, or it is the target. */
  private static long lacks(MemberStates now, String target) {
    TakeOverReply successor = now.byId().get(target);
    return successor == null || !now.serves(now.leader())
        ? 0
        : now.best().getLastIndex() - successor.getLastIndex();
  }

  /** Whether the members are to elect their leader afterwards. */
  private static boolean isElected(PromotionRequest request, MemberStates now) {
    return switch (request.getReign()) {
      case ELECTED -> true;
      case APPOINTED -> false;
      case SAME, UNRECOGNIZED -> now.last().elected();
    };
  }

  private static boolean isDone(MemberStates now, String target, boolean elected) {
    return now.last().elected() == elected
        && (elected ? !now.leader().isEmpty() : now.leader().equals(target) && now.serves(target));
  }

  static PromotionReply done(
      PromotionReply.Builder reply, MemberStates now, Duration unavailable, boolean planned) {
    return reply
        .setDone(true)
        .setTo(now.name(now.leader()))
        .setEpoch(now.group().epoch())
        .setUnavailableMs(unavailable.toMillis())
        .setMessage(
            "%s %s now, in epoch %d. %s"
                .formatted(
                    now.name(now.leader()),
                    now.last().elected() ? "was elected and leads" : "is the primary",
                    now.group().epoch(),
                    planned
                        ? "Nobody took writes for %d ms at most".formatted(unavailable.toMillis())
                        : "That took %d ms from the request on, not counting the time without writes before it"
                            .formatted(unavailable.toMillis())))
        .build();
  }

  /**
   * Goes on in the cluster's latest epoch, if this node is in an earlier one.
   *
   * @return whether it was
   * @throws RequestException when a member has another history, or the leader of that epoch does
   *     not admit this node
   */
  public boolean followLatest() throws IOException {
    GroupSpec mine = seat.remembered();
    Collection<TakeOverReply> replies =
        steps.others(mine, Look.newBuilder().setBriefly(true).setRejoined(rejoined).build());
    if (replies.stream().anyMatch(reply -> mayLead(mine, reply.getNodeId()))) {
      rejoined = false;
    }
    List<GroupSpec> others =
        replies.stream()
            .map(reply -> GroupSpec.of(reply.getGroup()))
            .filter(group -> group.groupId().equals(mine.groupId()))
            .toList();
    if (others.stream().anyMatch(other -> DivergenceCheck.haveParted(mine, other))) {
      Look fully = Look.getDefaultInstance();
      DivergenceCheck.check(seat.answer(steps.request(fully)), steps.others(mine, fully));
    }
    Optional<GroupSpec> latest =
        others.stream()
            .filter(group -> group.epoch() > mine.epoch() && seat.accepts(group))
            .max(Comparator.comparingLong(GroupSpec::epoch))
            .map(group -> group.peer(self).isPresent() ? group : rejoin.apply(group));
    if (latest.isPresent()) {
      TakeOverReply reply = seat.answer(steps.request(latest.get()));
      rejoined = seat.group().epoch() > mine.epoch();
      if (reply.hasError()) {
        throw new RequestException(reply.getError());
      }
    }
    return latest.isPresent();
  }

  private static boolean mayLead(GroupSpec group, String member) {
    return group.peer(member).filter(GroupSpec.Member::voter).isPresent();
  }

  /** Id of who led last, if it answers, else empty. */
  String present() {
    MemberStates now = steps.look(PromotionRpc.ENTER);
    return now.byId().containsKey(now.leader()) ? now.leader() : "";
  }

  private static String target(MemberStates now, PromotionRequest request, boolean elected) {
    String node = request.getNode();
    if (node.isEmpty()) {
      String leader = now.leader();
      if (elected || now.last().elected()) { // who leads stays
        return now.byId().containsKey(leader) ? leader : now.best().getNodeId();
      }
      return now.byId().values().stream()
          .filter(reply -> !reply.getNodeId().equals(leader))
          .max(
              Comparator.comparing((TakeOverReply reply) -> reply.getUnfit().isEmpty())
                  .thenComparing(MemberStates::end))
          .orElseThrow(
              () -> RequestException.refused("no replica answers" + PromotionFailure.wayOut(now)))
          .getNodeId();
    }
    List<GroupSpec.Member> named = named(now, node);
    if (named.size() != 1) {
      throw RequestException.invalid(
          (named.isEmpty() ? "no member is called " + node : "several members are called " + node)
              + "; there are "
              + now.names(now.group().peers().stream().map(GroupSpec.Member::id).toList()));
    }
    String id = named.getFirst().id();
    if (!now.byId().containsKey(id)) {
      throw RequestException.refused(
          node
              + " does not answer; start it, or name another replica"
              + PromotionFailure.wayOut(now));
    }
    return id;
  }

  /** Seals, founds, and has the others follow. What came of it, the next look will tell. */
  private void begin(
      MemberStates before, String target, boolean elected, boolean acceptLoss, Deed deed) {
    Ballot ballot = EpochPlanner.ballot(before);
    long epoch = ballot.epoch();
    MemberStates sealed = steps.seal(before, ballot, target, elected);
    deed.begun = true;
    if (sealed.byId().isEmpty()) {
      return;
    }
    Loss loss = sealed.loss();
    // With fewer members than were asked, what was said of the loss does not hold any more.
    boolean stated = sealed.byId().keySet().containsAll(before.byId().keySet());
    if (!loss.isNone() && !(acceptLoss && stated)) {
      LOG.info("too few members could be sealed for epoch {}: somebody else may be at it", epoch);
      return;
    }
    sealed.checkConflicts();
    sealed.checkData();
    if (sealed.isStuck(target)) {
      return; // somebody has stopped answering since the first look
    }
    String founder = sealed.founder(target);
    // Else a primary is first, and the next attempt has them elect.
    boolean mayElect = elected && (sealed.mayElect(founder) || !loss.isNone());
    boolean upgraded = deed.modeChange != null || before.notUpgraded().isEmpty();
    GroupSpec next =
        EpochPlanner.onLongestLog(sealed, ballot, founder, mayElect, deed.modeChange, upgraded);
    LOG.info("{} founds epoch {}", sealed.name(founder), epoch);
    deed.lost = deed.lost.isEmpty() && !loss.isNone() ? before.lost() : deed.lost;
    deed.lowered = deed.lowered.isEmpty() ? before.lowered(founder, mayElect) : deed.lowered;
    deed.unsealed = sealed.byId().containsKey(target) ? "" : target;
    deed.unsealedBecause =
        before.byId().containsKey(target)
            ? " could not be sealed: it refused or did not respond in time; see its log"
            : " stopped responding during the promotion";
    deed.founded = epoch;
    GroupSpec.Member member = next.peer(founder).orElseThrow();
    if (PromotionRpc.answer(steps.enter(member, next)).isEmpty()) {
      return; // nobody knows whether it has: the next attempt outbids it
    }
    // They follow at once, or when they look around: the founder needs some of them to serve.
    List<CompletableFuture<TakeOverReply>> following = new ArrayList<>();
    for (GroupSpec.Member other : next.peers()) {
      if (!other.id().equals(founder)) {
        following.add(steps.enter(other, next));
      }
    }
    steps.awaitServing(
        next, sealed, Deadline.after(PromotionRpc.ENTER), following, !next.isElected());
  }
}
