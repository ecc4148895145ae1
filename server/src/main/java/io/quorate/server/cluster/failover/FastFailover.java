package io.quorate.server.cluster.failover;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.LeaderLost;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.ElectionControl;
import io.quorate.server.raft.ElectionPriority;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Role;
import io.quorate.server.transport.peer.PeerConnectionListener;
import io.quorate.server.transport.peer.PeerConnectionManager;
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
import org.slf4j.Logger;

/**
 * Starts an election at once when the leader's process is gone and a majority of the voters has
 * seen so, or when the leader has told them that it resigns; see the package for how. Everything is
 * decided on one thread, {@code quorate-failover}.
 */
public final class FastFailover implements PeerConnectionListener, AutoCloseable {
  /**
   * For each place behind the best: long enough for the best one's vote request to arrive, on a
   * busy machine too.
   */
  static final Duration STAGGER = Duration.ofMillis(250);

  /** More, of peers that do not answer, look again with the next broken link. */
  private static final int MOST_PROBES = 64;

  /** How this node first knew that the leader of a term was lost. */
  private record LostFirst(String leader, long term, boolean resigned) {}

  private final Consensus replicator;
  private final ElectionControl campaign;
  private final PeerConnectionManager links;
  private final ScheduledThreadPoolExecutor events = NodeThreads.scheduler("quorate-failover");

  // No virtual threads: when a leader dies their carriers are busy with its callers.
  private final ExecutorService probes =
      new ThreadPoolExecutor(
          0,
          MOST_PROBES,
          10,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          NodeThreads.platform().name("quorate-peer-probe").factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  private final boolean enabled;
  private final int succession;
  private final Logger log;

  private final SuspicionLog witnesses = new SuspicionLog();

  /** Peer id → the term in which the link to it broke. */
  private final Map<String, Long> brokenIn = new ConcurrentHashMap<>();

  // Only touched by the events thread.
  private final SuspicionTracker losses = new SuspicionTracker();
  private final FailoverDamper damping = new FailoverDamper();
  private LostFirst lostFirst = new LostFirst("", 0, false);

  /**
   * Begins to watch the links.
   *
   * @param enabled false: it never starts an election
   * @param succession this node's place: of equal logs the lowest is elected
   * @param log for what it does
   */
  public FastFailover(
      Consensus replicator,
      ElectionControl campaign,
      PeerConnectionManager links,
      boolean enabled,
      int succession,
      Logger log) {
    this.log = log;
    events.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy()); // after close
    this.replicator = replicator;
    this.campaign = campaign;
    this.links = links;
    this.enabled = enabled;
    this.succession = succession;
    links.listen(this);
  }

  /**
   * What this node sees of a peer's process: that it has just seen its end, or what it sees now.
   * Blocks for a tenth of a second or two.
   */
  public ProbeResult sight(String peer) {
    return witnesses.hasSeenGone(peer, System.nanoTime()) ? ProbeResult.GONE : probe(peer);
  }

  /** One that never answered may be anywhere. */
  private ProbeResult probe(String peer) {
    Optional<PeerAddress> address = replicator.membership().peer(peer);
    if (links.incarnation(peer) == 0 || address.isEmpty()) {
      return ProbeResult.UNKNOWN;
    }
    try {
      return ProcessProbe.of(address.get().grpc());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ProbeResult.UNKNOWN;
    }
  }

  /** The nodes of which is known that they saw the process of the leader of this term gone. */
  public Set<String> sawGone(String leader, long term) {
    return witnesses.of(leader, term);
  }

  // ---- what was lost ----

  @Override
  public void up(String peer, boolean renewed) {
    campaign.reachable(peer);
    Long term = brokenIn.remove(peer);
    // It may have been elected since, by those who can reach its Raft port.
    if (renewed && (term == null || term == replicator.leadership().term())) {
      gone(peer);
    }
  }

  /** The connection may have broken alone. */
  @Override
  public void down(String peer) {
    brokenIn.put(peer, replicator.leadership().term());
    look(peer);
  }

  private void look(String peer) {
    probes.execute(
        () -> {
          if (probe(peer) == ProbeResult.GONE) {
            gone(peer);
          }
        });
  }

  private void gone(String peer) {
    witnesses.sawGone(peer, System.nanoTime());
    submit(() -> lost(peer, false));
  }

  private void submit(Runnable event) {
    events.execute(
        () -> {
          try {
            event.run();
          } catch (RuntimeException e) {
            log.error("fast fail-over failed; the election time-out decides", e);
          }
        });
  }

  private boolean follows(String leader, Leadership now) {
    return now.role() == Role.FOLLOWER && now.leader().equals(leader);
  }

  /** The leader has said that it gives leadership away. Without a target it is lost. */
  public void resigned(LeadershipIntent intent) {
    if (intent.getTarget().isEmpty()) {
      submit(
          () -> {
            if (replicator.leadership().term() == intent.getTerm()) {
              lost(intent.getNodeId(), true);
            }
          });
    }
  }

  /** This node's own eyes and ears. */
  private void lost(String peer, boolean resigned) {
    Leadership now = replicator.leadership();
    if (!enabled || !campaign.isFit() || !follows(peer, now)) {
      return;
    }
    if (!lostFirst.leader().equals(peer) || lostFirst.term() != now.term()) {
      lostFirst = new LostFirst(peer, now.term(), resigned);
    }
    TermIndex last = campaign.lastEntry();
    LinkFrame news =
        LinkFrame.newBuilder()
            .setLeaderLost(
                LeaderLost.newBuilder()
                    .setLeader(peer)
                    .setTerm(now.term())
                    .setLastTerm(last.term())
                    .setLastIndex(Math.max(0, last.index()))
                    .setSuccession(succession)
                    .setResigned(resigned))
            .build();
    replicator.membership().peers().stream()
        .map(PeerAddress::id)
        .filter(id -> !id.equals(peer) && !id.equals(replicator.self()))
        .forEach(id -> links.tell(id, news));
    heardOf(new Suspicion(replicator.self(), peer, now.term(), last, succession, resigned));
    evaluate(peer, now.term());
  }

  /** Another one's word. */
  public void heard(String from, LeaderLost lost) {
    submit(
        () -> {
          heardOf(
              new Suspicion(
                  from,
                  lost.getLeader(),
                  lost.getTerm(),
                  new TermIndex(lost.getLastTerm(), lost.getLastIndex()),
                  ElectionPriority.of(lost.getSuccession()),
                  lost.getResigned()));
          if (!losses.contains(
              replicator.self(), lost.getLeader(), lost.getTerm(), System.nanoTime())) {
            look(lost.getLeader()); // our connection may not have told us yet
          }
          evaluate(lost.getLeader(), lost.getTerm());
        });
  }

  private void heardOf(Suspicion loss) {
    losses.heard(loss, System.nanoTime());
    if (!loss.resigned()) {
      witnesses.saw(loss.leader(), loss.term(), loss.from());
    }
  }

  // ---- what is done about it ----

  private void evaluate(String leader, long term) {
    Membership membership = replicator.membership();
    OptionalInt rank = losses.rank(replicator.self(), leader, term, membership, System.nanoTime());
    if (rank.isEmpty() || !membership.voters().contains(replicator.self())) {
      return;
    }
    int count = losses.count(leader, term, membership, System.nanoTime());
    if (rank.getAsInt() == 0) {
      start(leader, term, count);
    } else {
      var _ =
          events.schedule(
              () -> start(leader, term, count),
              rank.getAsInt() * STAGGER.toMillis(),
              TimeUnit.MILLISECONDS);
    }
  }

  private void start(String leader, long term, int voters) {
    Leadership now = replicator.leadership();
    if (!follows(leader, now)
        || now.term() != term
        || !replicator.membership().previousVoters().isEmpty()
        || !damping.allows(leader, term, links.incarnation(leader), System.nanoTime())) {
      return;
    }
    boolean started = campaign.start(leader, term);
    // Words afterwards: to format them the first time takes milliseconds.
    String what =
        "%s, as %d voters %s"
            .formatted(
                lostFirst.resigned()
                    ? replicator.membership().nameOf(leader) + " has resigned"
                    : "the process of " + replicator.membership().nameOf(leader) + " is gone",
                voters,
                lostFirst.resigned() ? "heard" : "saw");
    if (started) {
      log.info("{}: election started at once", what);
    } else {
      log.info(
          "{}, and the election could not be started at once: the election time-out decides", what);
    }
  }

  @Override
  public void close() {
    probes.shutdownNow();
    events.shutdownNow();
    try {
      if (!events.awaitTermination(5, TimeUnit.SECONDS)) {
        log.warn("the thread of fast fail-over did not end within 5 s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
