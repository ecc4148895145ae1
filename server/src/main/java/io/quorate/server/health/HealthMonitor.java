package io.quorate.server.health;

import com.google.common.collect.Comparators;
import io.quorate.proto.internal.v1.HealthReport;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.v1.HealthFault;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.ThreadProgress;
import io.quorate.server.raft.ElectionTimeout;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.server.ratis.RaftLogProgress;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.status.FaultKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds this member's faults, and acts on those that concern leadership. A fault is work that has
 * been pending for the progress timeout without getting any further. That timeout is four times the
 * current minimum election timeout, so it grows on a busy machine, and at least the disk's timeout.
 * Late heartbeats do not extend it, because a faulty leader would then delay its own replacement.
 *
 * <p>The thread {@code quorate-health} polls. Any thread may read the faults, without a lock.
 */
public final class HealthMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);
  private static final Duration INTERVAL = Duration.ofMillis(250);

  /** The time between two polls while this node has a leader, but has not been ready yet. */
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);

  private final RatisGroup replicator;
  private final Watchdog watchdog;
  private final DiskProbe disk;
  private final PeerLinks links;
  private final ReadProbe reads;
  private final Consumer<LeadershipIntent> requestElection;
  private final LeaderAssessment assessment;
  private final BackgroundTask task = new BackgroundTask("quorate-health", this::poll);
  private final ThreadProgress.Steps polls = new ThreadProgress.Steps();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  private volatile Supplier<NodeStatus> summary = NodeStatus::getDefaultInstance;
  private volatile Duration timeout;
  private volatile List<HealthFault> polledFaults = List.of();
  private volatile HealthReport report = HealthReport.getDefaultInstance();

  /**
   * Whether a hanging disk fences this node. That is pointless if no other voter could take over,
   * and needless if the followers can replace the leader, which those of 1.0.0-rc.2 cannot.
   */
  private volatile boolean diskFences;

  /** Whether this node is a faulty leader that has not noticed the election of its successor. */
  private volatile boolean superseded;

  /** Accessed only by the watchdog's thread. */
  private boolean fenced;

  // The following fields are accessed only by the polling thread.
  private final RunningClock clock = new RunningClock(INTERVAL, System::nanoTime);
  private final Map<FaultKind, StallTimer> stages = new EnumMap<>(FaultKind.class);
  private List<HealthFault> announced = List.of();
  private long probedNanos;
  private long lateNanos;
  private long slowBytes;

  /**
   * Creates a monitor that does nothing until it is started.
   *
   * @param requestElection asks the other followers to replace the leader; must not block
   */
  public HealthMonitor(
      RatisGroup replicator,
      Watchdog watchdog,
      DiskProbe disk,
      PeerLinks links,
      ReadProbe reads,
      Consumer<LeadershipIntent> requestElection) {
    this.replicator = replicator;
    this.watchdog = watchdog;
    this.disk = disk;
    this.links = links;
    this.reads = reads;
    this.requestElection = requestElection;
    this.assessment = new LeaderAssessment(replicator.self(), watchdog.stuckTimeout());
    this.timeout = timeoutFor(replicator.localElectionTimeout());
    watchdog.watch("monitors health", polls);
  }

  /** Starts the threads. The supplier describes this node to the other members. */
  public void start(Supplier<NodeStatus> description) {
    summary = description;
    watchdog.start(this::updateFence);
    replicator.onLeadershipChange(task.every(INTERVAL)::wake);
    task.wake();
  }

  /** Returns the current faults, beginning with those that may have caused the others. */
  public List<HealthFault> faults() {
    return Stream.of(
            disk.fault().stream(),
            watchdog.fault(timeout).stream(),
            polledFaults.stream(),
            reads.fault().stream())
        .flatMap(faults -> faults)
        .toList();
  }

  /** Returns the first current fault that has one of the given kinds. */
  public Optional<HealthFault> fault(FaultKind... kinds) {
    return faults().stream().filter(it -> List.of(kinds).contains(FaultKind.of(it))).findFirst();
  }

  /** Returns why work on this node may never finish. A disk that is merely slow does not count. */
  Optional<String> hangReason() {
    return hangingDisk().or(() -> watchdog.fault(timeout).map(HealthFault::getReason));
  }

  private Optional<String> hangingDisk() {
    return disk.fault().filter(_ -> !disk.acceptsWrites()).map(HealthFault::getReason);
  }

  /** Returns whether this node reaches a peer, and that peer's disk, log and threads work. */
  public boolean isHealthy(String peer) {
    NodeStatus reported = links.lastKnown().getOrDefault(peer, NodeStatus.getDefaultInstance());
    return faults().stream().noneMatch(fault -> fault.getPeerId().equals(peer))
        && reported.getFaultsList().stream().map(FaultKind::of).noneMatch(FaultKind::stopsWrites);
  }

  ReadProbe reads() {
    return reads;
  }

  /** Adds a listener for faults that begin or end. It must not block. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Handles the probe of another member, and returns the response. Never blocks. */
  public HealthReport onProbe(String peer, HealthReport request) {
    links.onReport(peer, request);
    return request.hasStatus() ? currentReport() : HealthReport.getDefaultInstance();
  }

  /** Adds the faults only now, because the polling thread may be the one that is blocked. */
  private HealthReport currentReport() {
    HealthReport.Builder current = report.toBuilder();
    current.getStatusBuilder().addAllFaults(faults());
    return current.build();
  }

  /** Returns whether work has been pending for so long that it may turn out to be a fault. */
  static boolean isLate(Duration pending, Duration timeout) {
    return pending.multipliedBy(3).compareTo(timeout) > 0;
  }

  private Duration timeoutFor(ElectionTimeout election) {
    return Comparators.max(election.min().multipliedBy(4), disk.timeout());
  }

  private void poll() {
    polls.begin();
    try {
      poll(replicator.leadership(), clock.tick());
    } finally {
      polls.end();
    }
  }

  private void poll(Leadership leadership, long nowNanos) {
    timeout = timeoutFor(replicator.localElectionTimeout());
    RaftLogProgress.Positions log = replicator.log().positions();
    report =
        HealthReport.newBuilder()
            .setStatus(summary.get())
            .setLogProgress(log.flushed() + log.slowBytes())
            .build();
    List<HealthFault> found = pollLog(log, leadership, nowNanos);
    boolean due = nowNanos - probedNanos >= PeerLinks.INTERVAL.minus(RETRY_INTERVAL).toNanos();
    probedNanos = due ? nowNanos : probedNanos;
    found.addAll(links.poll(currentReport(), due, timeout, nowNanos));
    polledFaults = List.copyOf(found);
    if (due || reads.isFailing()) {
      reads.start(timeoutFor(replicator.electionTimeout()));
    }
    if (!reads.hasRead() && replicator.hasLeaderContact()) {
      task.wakeIn(RETRY_INTERVAL);
    }
    List<HealthFault> faults = faults();
    assessLeader(leadership, faults, nowNanos);
    announce(faults);
  }

  /** Returns the stages of the write path that have work, but have not got any further. */
  private List<HealthFault> pollLog(
      RaftLogProgress.Positions log, Leadership leadership, long nowNanos) {
    record Stage(FaultKind kind, boolean pending, long position, String problem) {}
    boolean leads = leadership.isLeader();
    List<HealthFault> faults = new ArrayList<>();
    for (Stage stage :
        List.of(
            new Stage(FaultKind.APPEND, log.last() > log.flushed(), log.flushed(), "been written"),
            new Stage(
                FaultKind.COMMIT,
                leads && log.flushed() > log.committed(),
                leads ? progressAfter(log.committed()) : 0,
                "reached a majority of the voters"),
            new Stage(
                FaultKind.WRITE_QUORUM,
                leads && log.awaitsWriteQuorum(),
                leads ? progressAfter(log.applied()) : 0,
                "reached the write quorum"),
            new Stage(FaultKind.APPLY, log.isApplying(), log.applied(), "been applied"))) {
      Duration stalled =
          stages
              .computeIfAbsent(stage.kind(), _ -> new StallTimer())
              .update(stage.pending(), stage.position(), nowNanos);
      lateNanos = isLate(stalled, timeout) ? nowNanos : lateNanos;
      if (stalled.compareTo(timeout) >= 0) {
        String reason =
            "no pending log entry has %s for %d s".formatted(stage.problem(), stalled.toSeconds());
        faults.add(stage.kind().fault(reason, stalled));
      }
    }
    // A paused follower has caused the link faults that the leader now reports.
    if ((clock.wasPaused() && !leads)
        || log.slowBytes() != slowBytes
        || disk.fault().isPresent()
        || isLate(disk.writeTime(), disk.timeout())
        || watchdog.fault(timeout.dividedBy(3)).isPresent()
        || replicator.log().isReplaying()
        || replicator.hasLocalRecoveryReason()) {
      lateNanos = nowNanos;
    }
    slowBytes = log.slowBytes();
    return faults;
  }

  /**
   * Returns a number that changes while the entry after an index is on its way. A large entry can
   * take long, but the members that lack it then report bytes that arrive. The progress of the
   * other members says nothing about it.
   */
  private long progressAfter(long index) {
    return index + links.logProgress(peer -> replicator.matchIndex(peer) <= index);
  }

  private void assessLeader(Leadership leadership, List<HealthFault> faults, long nowNanos) {
    Map<String, NodeStatus> others = links.lastKnown();
    NodeStatus leader =
        leadership.isLeader()
            ? currentReport().getStatus()
            : others.getOrDefault(leadership.leader(), NodeStatus.getDefaultInstance());
    // If its heartbeats are late too, a leader that misses probes is slow rather than unreachable.
    Duration linkTimeout = timeoutFor(replicator.electionTimeout());
    Optional<HealthFault> fault =
        assessment.findFault(leadership, leader, faults, timeout, linkTimeout, nowNanos);
    boolean hasElections = replicator.membership().allVoters().count() > 1;
    boolean leadsOtherVoters = leadership.isLeader() && hasElections;
    diskFences =
        hasElections && !(leadsOtherVoters && replicator.membership().isMajority(others.keySet()));
    superseded =
        leadsOtherVoters
            && (superseded || fault.isPresent())
            && others.values().stream()
                .anyMatch(it -> it.getTerm() > leadership.term() && !it.getLeader().isEmpty());

    // The delay must be in place before the followers act, so it is set at the first sign.
    boolean mayBeReplaced =
        leadsOtherVoters
            && replicator.hasLeaderContact()
            && (lateNanos == nowNanos
                || !replicator.membership().isMajority(links.connected(nowNanos)));
    if (disk.fault().isPresent()) {
      // An election also needs enough time for the nodes to store their votes.
      Duration slowVotes = disk.acceptsWrites() ? disk.writeTime().multipliedBy(4) : timeout;
      replicator.elections().deferCampaign(Comparators.min(slowVotes, timeout.multipliedBy(8)));
    } else if (mayBeReplaced) {
      replicator.elections().deferCampaign(timeout.multipliedBy(2));
    }

    // A leader without heartbeats is replaced after the election timeout.
    if (fault.isPresent() && leadership.role() == Role.FOLLOWER && replicator.hasLeaderContact()) {
      boolean prompt = nowNanos - lateNanos >= timeout.toNanos();
      Set<String> members = prompt ? links.reliable(timeout, nowNanos) : Set.of();
      assessment
          .replacement(leadership, fault.get(), replicator.membership(), members)
          .ifPresent(requestElection);
    }
  }

  /** Logs the faults that have begun or ended, and tells the listeners and the other members. */
  private void announce(List<HealthFault> faults) {
    List<HealthFault> begun = difference(faults, announced);
    List<HealthFault> ended = difference(announced, faults);
    announced = faults;
    if (begun.isEmpty() && ended.isEmpty()) {
      return;
    }
    probedNanos = Long.MIN_VALUE / 2;
    task.wake();
    listeners.forEach(Runnable::run);
    // Every start begins without reads, which is not worth a warning.
    if (reads.hasRead()) {
      begun.forEach(fault -> LOG.warn("{} fault: {}", fault.getKind(), fault.getReason()));
    }
    ended.stream()
        .filter(fault -> FaultKind.of(fault) != FaultKind.READ)
        .forEach(fault -> LOG.info("{} fault has ended: {}", fault.getKind(), fault.getReason()));
  }

  private static List<HealthFault> difference(List<HealthFault> faults, List<HealthFault> except) {
    return faults.stream()
        .filter(fault ->
            except.stream()
                .noneMatch(other ->
                    other.getKind().equals(fault.getKind())
                        && other.getPeerId().equals(fault.getPeerId())))
        .toList();
  }

  /**
   * Stops the heartbeats and the writes of a node that must not act as the leader. A replaceable
   * leader whose disk hangs is not fenced, because the other disks may be no better. Runs on the
   * watchdog's thread.
   */
  private void updateFence() {
    Optional<String> reason =
        watchdog
            .stuckReason()
            .or(() -> Optional.of("another leader has been elected").filter(_ -> superseded))
            .or(() -> hangingDisk().filter(_ -> diskFences));
    if (reason.isPresent() != fenced) {
      fenced = reason.isPresent();
      reason.ifPresentOrElse(replicator::fence, replicator::unfence);
    }
  }

  @Override
  public void close() {
    watchdog.close();
    task.close();
  }
}
