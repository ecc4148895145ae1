package io.quorate.server.cluster.membership;

import io.quorate.command.Command.ForgetNode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.CommandProposer;
import io.quorate.server.cluster.LogEntryVersions;
import io.quorate.server.cluster.membership.LearnerPromotionCheck.Verdict;
import io.quorate.server.cluster.membership.MembershipChanger.Target;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.concurrent.CoalescingSignal;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import io.quorate.store.StorageException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the Raft configuration with the member registry on a single background thread. On the
 * leader, it adds admitted peers once they have started, promotes learners, and unregisters peers
 * that have left or never joined. On other nodes, it only keeps the node's own registration up to
 * date.
 */
public final class MembershipReconciler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipReconciler.class);
  private static final Duration BUSY_INTERVAL = Duration.ofMillis(250);
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(2);
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(35);
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);

  /**
   * The key under which repeated log messages are suppressed if they concern no particular peer. It
   * cannot collide with a peer ID, which is never empty.
   */
  private static final String THIS_NODE = "";

  private record Expected(PeerAddress peer, Deadline until) {}

  private final Replicator replicator;
  private final MembershipChanger reconfiguration;
  private final MemberRegistrar registration;
  private final PeerHealth health;
  private final CommandProposer proposals;
  private final LogFormatNegotiator versionMonitor;

  /**
   * The peers that were admitted as learners but are not in the Raft configuration yet, keyed by
   * ID.
   */
  private final Map<String, Expected> expected = new ConcurrentHashMap<>();

  private final MembershipChangeBackoff backoff;
  private final LogMessageDeduplicator logDeduplicator = new LogMessageDeduplicator();

  /**
   * The last leader term in which this node marked the members as intended voters in the member
   * registry. Accessed only by the reconciler thread.
   */
  private long votersRecordedTerm;

  private final CoalescingSignal wakeup = new CoalescingSignal();
  private final Thread thread =
      NodeThreads.virtual().name("quorate-membership").unstarted(this::run);

  public MembershipReconciler(
      Replicator replicator,
      MembershipChanger reconfiguration,
      MemberRegistrar registration,
      PeerHealth health,
      CommandProposer proposals,
      LogEntryVersions versions) {
    this(replicator, reconfiguration, registration, health, proposals, versions, System::nanoTime);
  }

  MembershipReconciler(
      Replicator replicator,
      MembershipChanger reconfiguration,
      MemberRegistrar registration,
      PeerHealth health,
      CommandProposer proposals,
      LogEntryVersions versions,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.reconfiguration = reconfiguration;
    this.registration = registration;
    this.health = health;
    this.proposals = proposals;
    this.versionMonitor = new LogFormatNegotiator(replicator, health, versions);
    this.backoff = new MembershipChangeBackoff(nanoTime);
  }

  public void start() {
    replicator.onLeadershipChange(wakeup::signal);
    thread.start();
  }

  /**
   * Schedules a new peer to be added to the Raft configuration as a learner once the peer has
   * started. This does not wait for its registration, which cannot be applied while a write that
   * needs this peer for its quorum blocks the state machine.
   */
  void expect(PeerAddress peer) {
    expected.put(peer.id(), new Expected(peer, Deadline.after(JOIN_TIMEOUT)));
    wakeup.signal();
  }

  private void run() {
    while (!Thread.currentThread().isInterrupted()) {
      boolean busy;
      try {
        busy = tick();
        logDeduplicator.forget(THIS_NODE);
      } catch (RequestException e) {
        // This node lost leadership, its quorum or access to its state during reconciliation. The
        // next round retries.
        LOG.debug("membership reconciliation was interrupted: {}", e.getMessage());
        busy = true;
      } catch (StorageException e) {
        // A storage error is not a membership problem, so only warn about it. The component that
        // writes to the disk reports the failure itself.
        if (logDeduplicator.shouldLog(THIS_NODE, e.toString())) {
          LOG.warn(
              "cannot reconcile the membership because of a storage error: {}", e.getMessage());
        }
        busy = true;
      } catch (RuntimeException e) {
        LOG.error("membership reconciliation failed; will retry", e);
        busy = true;
      }
      wakeup.await(busy ? BUSY_INTERVAL : IDLE_INTERVAL);
    }
  }

  /**
   * Runs one round of bringing the Raft configuration in line with the registered members. Returns
   * whether work remains.
   */
  boolean tick() {
    boolean busy = !registration.syncOwnEntry();
    if (!replicator.leadership().ready()) {
      expected.clear();
      backoff.clear();
      logDeduplicator.clear();
      versionMonitor.reset();
      return busy;
    }
    registration.recordMembers(Deadline.after(Deadline.DEFAULT));
    recordIntendedVoters();
    busy |= admit();
    busy |= promote();
    unregisterNonMembers();
    versionMonitor.poll();
    pruneBackoff();
    return busy;
  }

  /**
   * Marks the members as intended voters in the member registry if the cluster elects its leader.
   * This runs only once per leader term, so that an operator's later demotion of a member is not
   * undone.
   */
  private void recordIntendedVoters() {
    long term = replicator.leadership().term();
    EpochHistory history = replicator.origin().history();
    if (history != null && history.initialSet().elected() && term != votersRecordedTerm) {
      Membership now = replicator.membership();
      boolean hadPrimary = !history.previousSets().getLast().elected();
      registration.recordIntendedVoters(
          hadPrimary && now.voters().stream().anyMatch(registration::isIntendedLearner)
              ? now.peers().stream().map(PeerAddress::id).toList()
              : now.voters(),
          Deadline.after(Deadline.DEFAULT));
      votersRecordedTerm = term;
    }
  }

  /** Clears the retry backoff of peers that no longer have a pending membership change. */
  private void pruneBackoff() {
    Membership membership = replicator.membership();
    for (String id : backoff.reasons().keySet()) {
      if (!expected.containsKey(id) && !membership.learners().contains(id)) {
        clearPending(id);
      }
    }
  }

  private boolean admit() {
    expected.values().removeIf(entry -> entry.until().isPast());
    for (Expected entry : List.copyOf(expected.values())) {
      PeerAddress peer = entry.peer();
      if (isNonMember(peer) && backoff.mayTry(peer.id())) {
        add(peer);
      }
      if (!isNonMember(peer)) {
        expected.remove(peer.id());
        clearPending(peer.id());
      }
    }
    return !expected.isEmpty();
  }

  private boolean isNonMember(PeerAddress peer) {
    return replicator.membership().peer(peer.id()).isEmpty();
  }

  private void add(PeerAddress peer) {
    if (!hasStarted(peer)) {
      backoff.recordWaiting(peer.id(), peer.name() + " has not started in this group yet");
      return;
    }
    attempt(
        peer.id(),
        peer.name() + " has not been added yet",
        () ->
            reconfiguration.change(
                "adding " + peer.name(),
                Deadline.after(CHANGE_TIMEOUT),
                membership -> withLearner(membership, peer)));
  }

  /** Attempts a membership change for the peer, and backs off if it fails. */
  private void attempt(String id, String logPrefix, Runnable change) {
    try {
      change.run();
      clearPending(id);
    } catch (RequestException e) {
      if (!replicator.leadership().ready()) {
        // This node is no longer the leader, so abort the round instead of scheduling a retry.
        throw e;
      }
      String reason = e.error().getMessage();
      backoff.recordFailure(id, reason);
      logOnce(id, logPrefix, reason);
    }
  }

  private void logOnce(String id, String logPrefix, String reason) {
    if (logDeduplicator.shouldLog(id, reason)) {
      LOG.info("{}: {}", logPrefix, reason);
    }
  }

  private void clearPending(String id) {
    backoff.remove(id);
    logDeduplicator.forget(id);
  }

  /**
   * Returns the reason why each pending addition or promotion has not completed, keyed by peer ID.
   * Only the leader has pending changes.
   */
  public Map<String, String> pendingReasons() {
    return backoff.reasons();
  }

  /** Returns the log entry format version that a new peer must support in order to join. */
  int entryVersion() {
    return versionMonitor.requiredVersion();
  }

  /** Returns the reason why the peer's addition or promotion has not completed, if known. */
  Optional<String> pendingReason(String id) {
    return backoff.reason(id);
  }

  private boolean hasStarted(PeerAddress peer) {
    return health
        .invite(peer.grpc())
        .filter(reply -> reply.getSelf().getNodeId().equals(peer.id()))
        .filter(reply -> reply.getSelf().getGroup().getGroupId().equals(replicator.groupId()))
        .isPresent();
  }

  /**
   * Returns the configuration with the peer added as a learner, or empty if it is already a member.
   * The same change removes dead learners that have the peer's name or address.
   */
  private Optional<Target> withLearner(Membership membership, PeerAddress peer) {
    if (membership.peer(peer.id()).isPresent()) {
      return Optional.empty();
    }
    Set<String> replaced = LearnerRemovalCheck.replacedBy(replicator, health, peer);
    return Optional.of(Target.without(membership, replaced).plusLearner(peer));
  }

  private boolean promote() {
    boolean waiting = false;
    for (String learner : replicator.membership().learners()) {
      if (registration.isIntendedVoter(learner)) {
        waiting |= !backoff.mayTry(learner) || !promote(learner);
      } else {
        clearPending(learner);
      }
    }
    return waiting;
  }

  /** Tries to promote the learner to voter, and returns whether it is a voter afterward. */
  private boolean promote(String learner) {
    String logPrefix =
        replicator.membership().nameOf(learner) + " has not been promoted to voter yet";
    Verdict verdict = LearnerPromotionCheck.of(replicator.membership(), learner, health);
    if (verdict instanceof Verdict.Deferred(var reason)) {
      backoff.recordWaiting(learner, reason);
      logOnce(learner, logPrefix, reason);
      return false;
    }
    // Check the learner's intended role again under the reconfiguration lock, because an operator
    // may demote it while this thread waits for that lock.
    attempt(
        learner,
        logPrefix,
        () -> promoteIf(registration::isIntendedVoter, learner, Deadline.after(CHANGE_TIMEOUT)));
    return replicator.membership().voters().contains(learner);
  }

  /**
   * Promotes the learner to voter immediately.
   *
   * @throws RequestException {@code REFUSED} with the reason if the learner cannot be promoted yet
   */
  void promoteNow(String learner, Deadline deadline) {
    promoteIf(_ -> true, learner, deadline);
  }

  private void promoteIf(Predicate<String> condition, String learner, Deadline deadline) {
    reconfiguration.change(
        "promoting " + replicator.membership().nameOf(learner),
        deadline,
        membership ->
            membership.voters().contains(learner) || !condition.test(learner)
                ? Optional.empty()
                : switch (LearnerPromotionCheck.of(membership, learner, health)) {
                  case Verdict.Approved(var target) -> Optional.of(target);
                  case Verdict.Deferred(var reason) -> throw RequestException.refused(reason);
                });
  }

  private void unregisterNonMembers() {
    Membership membership = replicator.membership();
    registration
        .entries()
        .filter(entry -> membership.peer(entry.id()).isEmpty())
        .filter(entry -> !expected.containsKey(entry.id()))
        .forEach(entry ->
            BlockingWaits.result(
                proposals.propose(new ForgetNode(entry.id(), !entry.joining())),
                Deadline.after(Deadline.DEFAULT),
                Outcome.UNKNOWN,
                "unregistering " + entry.name()));
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
