package io.quorate.server.cluster.failover;

import io.quorate.command.TermIndex;
import io.quorate.net.HostResolver;
import io.quorate.proto.internal.v1.LeaderLost;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.server.cluster.failover.LeaderSuspicionTracker.LeaderSuspicion;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.PeerConnectionListener;
import io.quorate.server.peer.PeerConnectionManager;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.ElectionControl;
import io.quorate.server.raft.ElectionPriority;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Role;
import io.quorate.server.raft.SuccessorRank;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Starts an election without waiting for the election timeout when a majority of the voters have
 * observed that the leader's process has exited, or have received the leader's resignation. The
 * package documentation describes the protocol. All decisions are made on the {@code
 * quorate-failover} thread.
 */
public final class FastFailover implements PeerConnectionListener, AutoCloseable {
  /**
   * The minimum delay between the election attempts of successive voters, in order of rank, after
   * the leader has failed. It avoids split votes by giving the best candidate's vote request time
   * to arrive, even on a busy machine.
   */
  static final Duration STAGGER = Duration.ofMillis(250);

  /**
   * The maximum number of concurrent checks of whether a disconnected peer's process has exited.
   * Excess checks are dropped; the peer is checked again the next time its connection breaks.
   */
  private static final int MAX_PROBES = 64;

  /**
   * Records how this node first learned that a term's leader was lost: by resignation or by process
   * exit.
   */
  private record FirstDetection(String leader, long term, boolean resigned) {}

  /**
   * This node's request to replace a faulty leader, and the action to take if a majority agrees.
   */
  private record Replacement(LeadershipIntent fault, Runnable onAgreed) {}

  private final Consensus replicator;
  private final ElectionControl electionControl;
  private final PeerConnectionManager connections;
  private final HostResolver resolver;
  private final ScheduledThreadPoolExecutor events = NodeThreads.scheduler("quorate-failover");

  // Liveness probes use platform threads. During a failover, the virtual thread scheduler is busy
  // with requests that were meant for the failed leader.
  private final ExecutorService probes =
      new ThreadPoolExecutor(
          0,
          MAX_PROBES,
          10,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          NodeThreads.platform().name("quorate-peer-probe").factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  private final boolean enabled;
  private final Supplier<SuccessorRank> ownRank;
  private final Logger log;

  private final ProcessExitObservations suspicionLog = new ProcessExitObservations();

  /** The term in which the connection to each peer broke, keyed by peer ID. */
  private final Map<String, Long> disconnectTerms = new ConcurrentHashMap<>();

  // The following fields need no lock, because only the failover thread accesses them.
  private final LeaderSuspicionTracker suspicions = new LeaderSuspicionTracker();
  private final FailoverRateLimiter damper = new FailoverRateLimiter();
  private FirstDetection firstDetection = new FirstDetection("", 0, false);
  private Replacement replacement =
      new Replacement(LeadershipIntent.getDefaultInstance(), () -> {});

  /**
   * Creates the failure detector and starts listening for peer connection events.
   *
   * @param enabled whether this node may start elections early
   * @param ownRank supplies this node's rank among the voters with equal logs; must not block
   * @param log the logger for failover events
   */
  public FastFailover(
      Consensus replicator,
      ElectionControl electionControl,
      PeerConnectionManager connections,
      HostResolver resolver,
      boolean enabled,
      Supplier<SuccessorRank> ownRank,
      Logger log) {
    this.log = log;
    // Silently drop the events that arrive after the executor has been shut down.
    events.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    this.replicator = replicator;
    this.electionControl = electionControl;
    this.connections = connections;
    this.resolver = resolver;
    this.enabled = enabled;
    this.ownRank = ownRank;
    connections.addListener(this);
  }

  /**
   * Returns the state of a peer's process: {@code EXITED} if this node recently saw it exit, and
   * otherwise the result of a new probe. Blocks for up to about 200 ms.
   */
  public ProbeResult processState(String peer) {
    return suspicionLog.recentlySawExit(peer, System.nanoTime()) ? ProbeResult.EXITED : probe(peer);
  }

  /**
   * Probes the peer's gRPC port. Returns {@code UNKNOWN} for a peer that has never responded,
   * because its address may be wrong.
   */
  private ProbeResult probe(String peer) {
    Optional<PeerAddress> address = replicator.membership().peer(peer);
    if (connections.incarnation(peer) == 0 || address.isEmpty()) {
      return ProbeResult.UNKNOWN;
    }
    try {
      return ProcessProbe.of(address.get().grpc(), resolver);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ProbeResult.UNKNOWN;
    }
  }

  /**
   * Returns the IDs of the nodes that detected the exit of the given leader's process in the given
   * term.
   */
  public Set<String> exitObservers(String leader, long term) {
    return suspicionLog.observers(leader, term);
  }

  // ---- Failure detection ----

  @Override
  public void onPeerUp(String peer, boolean renewed) {
    electionControl.onPeerReachable(peer);
    Long term = disconnectTerms.remove(peer);
    // A peer's restart counts as a leader failure only if the term has not changed since the
    // connection broke. Otherwise the voters may already have elected the restarted process.
    if (renewed && (term == null || term == replicator.leadership().term())) {
      onProcessExit(peer);
    }
  }

  /**
   * Checks whether a disconnected peer is still running, because a broken connection does not prove
   * that its process has exited.
   */
  @Override
  public void onPeerDown(String peer) {
    disconnectTerms.put(peer, replicator.leadership().term());
    probeAsync(peer);
  }

  private void probeAsync(String peer) {
    probes.execute(() -> {
      if (probe(peer) == ProbeResult.EXITED) {
        onProcessExit(peer);
      }
    });
  }

  private void onProcessExit(String peer) {
    suspicionLog.recordExit(peer, System.nanoTime());
    submit(() -> onLeaderLost(peer, false));
  }

  private void submit(Runnable event) {
    events.execute(() -> {
      try {
        event.run();
      } catch (RuntimeException e) {
        log.error("fast failover failed; falling back to the election timeout", e);
      }
    });
  }

  private boolean follows(String leader, Leadership now) {
    return now.role() == Role.FOLLOWER && now.leader().equals(leader);
  }

  /**
   * Handles the leader's announcement that it is giving up leadership. An announcement without a
   * transfer target is a resignation and is treated like a leader failure.
   */
  public void onLeadershipIntent(LeadershipIntent intent) {
    if (intent.getTarget().isEmpty()) {
      submit(() -> {
        if (replicator.leadership().term() == intent.getTerm()) {
          onLeaderLost(intent.getNodeId(), true);
        }
      });
    }
  }

  /**
   * Asks the other voters to replace a leader that is running, but faulty. The request expires
   * unless it is repeated. No election timeout would replace such a leader, so this also works if
   * fast failover is disabled.
   *
   * @param onAgreed runs before the election, once a majority has made the same request
   */
  public void onLeaderFault(LeadershipIntent fault, Runnable onAgreed) {
    submit(() -> {
      if (replicator.leadership().term() == fault.getTerm()) {
        replacement = new Replacement(fault, onAgreed);
        onLeaderLost(fault.getNodeId(), true);
      }
    });
  }

  private boolean isFaulty(String leader, long term) {
    return replacement.fault().getNodeId().equals(leader) && replacement.fault().getTerm() == term;
  }

  /**
   * Handles a leader failure or resignation that this node observed directly, and notifies the
   * other members.
   */
  private void onLeaderLost(String peer, boolean resigned) {
    Leadership now = replicator.leadership();
    if ((!enabled && !isFaulty(peer, now.term()))
        || !electionControl.canBecomeLeader()
        || !follows(peer, now)) {
      return;
    }
    if (!firstDetection.leader().equals(peer) || firstDetection.term() != now.term()) {
      firstDetection = new FirstDetection(peer, now.term(), resigned);
    }
    TermIndex last = electionControl.lastEntry();
    SuccessorRank rank = ownRank.get();
    PeerFrame frame =
        PeerFrame.newBuilder()
            .setLeaderLost(
                LeaderLost.newBuilder()
                    .setLeader(peer)
                    .setTerm(now.term())
                    .setLastTerm(last.term())
                    .setLastIndex(Math.max(0, last.index()))
                    .setPriority(rank.priority())
                    .setHasBacklog(rank.hasBacklog())
                    .setRecentStartMs(rank.recentStartMs())
                    .setResigned(resigned))
            .build();
    replicator.membership().peers().stream()
        .map(PeerAddress::id)
        .filter(id -> !id.equals(peer) && !id.equals(replicator.self()))
        .forEach(id -> connections.sendNotification(id, frame));
    recordSuspicion(new LeaderSuspicion(rank, peer, now.term(), last, resigned));
    evaluate(peer, now.term());
  }

  /** Handles another member's report that the leader has exited or resigned. */
  public void onLeaderLostReport(String from, LeaderLost report) {
    submit(() -> {
      recordSuspicion(
          new LeaderSuspicion(
              new SuccessorRank(
                  from,
                  ElectionPriority.of(report.getPriority()),
                  report.getHasBacklog(),
                  report.getRecentStartMs()),
              report.getLeader(),
              report.getTerm(),
              new TermIndex(report.getLastTerm(), report.getLastIndex()),
              report.getResigned()));
      if (!report.getResigned()
          && !suspicions.contains(
              replicator.self(), report.getLeader(), report.getTerm(), System.nanoTime())) {
        // Check the leader's process now, because this node may not have noticed the failure
        // yet.
        probeAsync(report.getLeader());
      }
      evaluate(report.getLeader(), report.getTerm());
    });
  }

  private void recordSuspicion(LeaderSuspicion suspicion) {
    suspicions.add(suspicion, System.nanoTime());
    if (!suspicion.resigned()) {
      suspicionLog.addObserver(suspicion.leader(), suspicion.term(), suspicion.from());
    }
  }

  // ---- Starting the election ----

  private void evaluate(String leader, long term) {
    Membership membership = replicator.membership();
    OptionalInt rank =
        suspicions.rank(replicator.self(), leader, term, membership, System.nanoTime());
    if (rank.isEmpty() || !membership.voters().contains(replicator.self())) {
      return;
    }
    if (isFaulty(leader, term)) {
      replacement.onAgreed().run();
    }
    int count = suspicions.count(leader, term, membership, System.nanoTime());
    if (rank.getAsInt() == 0) {
      start(leader, term, count, true);
    } else {
      // The election timeout grows when this node is slow, and then the others probably are too.
      long staggerMs =
          Math.max(STAGGER.toMillis(), replicator.electionTimeout().min().toMillis() / 2);
      var _ =
          events.schedule(
              () -> start(leader, term, count, false),
              rank.getAsInt() * staggerMs,
              TimeUnit.MILLISECONDS);
    }
  }

  private void start(String leader, long term, int voters, boolean first) {
    Leadership now = replicator.leadership();
    if (!follows(leader, now)
        || now.term() != term
        || (!replicator.membership().previousVoters().isEmpty() && !isFaulty(leader, term))
        || !damper.tryAcquire(leader, term, connections.incarnation(leader), System.nanoTime())) {
      return;
    }
    boolean started = electionControl.start(term);
    // Build the log message only after starting the election, because the first string formatting
    // call in a JVM takes milliseconds.
    String name = replicator.membership().nameOf(leader);
    String reason =
        isFaulty(leader, term)
            ? "%s is faulty (%s), as %d voters reported"
                .formatted(name, replacement.fault().getReason(), voters)
            : firstDetection.resigned()
                ? "%s has resigned, as %d voters reported".formatted(name, voters)
                : "the process of %s has exited, as %d voters observed".formatted(name, voters);
    if (started) {
      log.info(
          "{}; started an election immediately, because this node {}",
          reason,
          first
              ? suspicions.advantage(leader, term, replicator.membership())
              : "is the next candidate");
    } else {
      log.info(
          "{}, but an election could not be started immediately; falling back to the election"
              + " timeout",
          reason);
    }
  }

  @Override
  public void close() {
    probes.shutdownNow();
    events.shutdownNow();
    try {
      if (!events.awaitTermination(5, TimeUnit.SECONDS)) {
        log.warn("the fast failover thread did not stop within 5 s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
