package io.quorate.server.health;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.HealthFault;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.server.ratis.RaftMemberSupervisor;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.storage.state.LocalState;
import io.quorate.status.FaultKind;
import io.quorate.status.NodeState;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Derives a member's state and the answers to its probes from its faults and its lifecycle. See
 * {@link NodeHealth} for the meaning of the probes. Thread-safe.
 *
 * @param awaitsState whether the member started without data, and has not received it yet
 */
public record MemberHealth(
    HealthMonitor monitor,
    RatisGroup replicator,
    LocalState state,
    RaftMemberSupervisor supervisor,
    SnapshotFetcher fetcher,
    BooleanSupplier awaitsState,
    BooleanSupplier isDiskFull) {

  /** Takes no lock. */
  public Optional<String> notLiveReason() {
    return reason(FaultKind.STUCK).or(supervisor::unrecoverableReason);
  }

  public Optional<String> notReadyReason() {
    return notServingReason().or(() -> reason(FaultKind.BLOCKED)).or(this::readProblem);
  }

  /** Like {@link #notReadyReason}, but a linearizable read must also have nothing to wait for. */
  public Optional<String> notCaughtUpReason() {
    return notReadyReason()
        .or(() -> Optional.of("this node is catching up").filter(_ -> !monitor.reads().isPrompt()));
  }

  /** Returns why this member's data is unusable or being replaced. Lag is not such a reason. */
  public Optional<String> noDataReason() {
    return closedReason()
        .or(() -> Optional.of("a full sync is in progress").filter(_ -> fetcher.isFetching()));
  }

  private Optional<String> closedReason() {
    String halted = state.haltReason();
    return halted != null || state.isOpen()
        ? Optional.ofNullable(halted)
        : Optional.of(supervisor.stopReason().orElse("the state is being opened or replaced"));
  }

  public Optional<String> notServingReason() {
    Optional<String> closed = closedReason();
    if (closed.isPresent()) {
      return closed;
    }
    if (replicator.leadership().role() == Role.NONE) {
      return Optional.of("not a running member yet");
    }
    ReadProbe reads = monitor.reads();
    return reason(FaultKind.DISK, FaultKind.STUCK)
        .or(() -> incompleteReason().map(fetcher::withLastError))
        .or(replicator::unconfirmedReason)
        .or(() -> readProblem().filter(_ -> !reads.hasCaughtUp() || !reads.isConfirmed()));
  }

  private Optional<String> readProblem() {
    return reason(FaultKind.READ).filter(_ -> !isPrimaryWithoutQuorum());
  }

  /** Such a primary still serves weaker reads, and may have the only copy to back up. */
  private boolean isPrimaryWithoutQuorum() {
    Leadership leadership = replicator.leadership();
    return leadership.isLeader()
        && leadership.ready()
        && replicator.membership().allVoters().count() == 1
        && !monitor.reads().isConfirmed();
  }

  private Optional<String> incompleteReason() {
    Optional<String> recovery = replicator.unreadableReason();
    if (recovery.isPresent()) {
      return recovery;
    }
    if (replicator.log().isReplaying()) {
      return Optional.of(replicator.log().toString());
    }
    return awaitsState.getAsBoolean()
        ? Optional.of("this node has not received its state yet")
        : Optional.empty();
  }

  /** Returns whether clients should send reads elsewhere, however small this node's lag is. */
  public boolean shouldBeAvoided() {
    return !(monitor.reads().hasCaughtUp() || isPrimaryWithoutQuorum())
        || monitor.fault(FaultKind.DISK, FaultKind.STUCK, FaultKind.BLOCKED).isPresent();
  }

  /**
   * Returns the fault that would keep this member from serving as the primary. A few faulty links
   * do not count, because they may lead to the members that have failed.
   */
  public Optional<String> cannotLeadReason() {
    List<HealthFault> faults = monitor.faults();
    long links = faults.stream().map(FaultKind::of).filter(FaultKind::isLink).count();
    boolean cutOff = 2 * links > replicator.membership().peers().size();
    return faults.stream()
        .filter(fault -> {
          FaultKind kind = FaultKind.of(fault);
          return kind.isStall() || kind == FaultKind.DISK || (cutOff && kind.isLink());
        })
        .map(HealthFault::getReason)
        .findFirst();
  }

  /** See {@link HealthMonitor#hangReason}. */
  public Optional<String> hangReason() {
    return monitor.hangReason();
  }

  /** Blocks while the given supplier asks the other members for their status. */
  public Optional<String> notWritableReason(Supplier<ClusterStatus> cluster) {
    String leader = replicator.leadership().leader();
    Optional<String> local =
        notReadyReason()
            .or(() ->
                monitor.faults().stream()
                    .filter(it -> FaultKind.of(it) == FaultKind.PEER_LINK)
                    .filter(it -> it.getPeerId().equals(leader))
                    .map(HealthFault::getReason)
                    .findFirst());
    if (local.isPresent()) {
      return local;
    }
    try {
      ClusterStatus status = cluster.get();
      return status.getWritable() ? Optional.empty() : Optional.of(status.getReason());
    } catch (RequestException | CompletionException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private Optional<String> reason(FaultKind... kinds) {
    return monitor.fault(kinds).map(HealthFault::getReason);
  }

  /**
   * Overwrites the state and the reason in a status if this member has a problem. A faulty link
   * does not change the state, because only the cluster's status can tell which end is to blame.
   */
  public void describe(NodeStatus.Builder status) {
    List<HealthFault> faults = monitor.faults();
    Optional<String> stall =
        faults.stream()
            .filter(fault -> FaultKind.of(fault).isStall())
            .map(HealthFault::getReason)
            .findFirst();
    Optional<String> disk = reason(FaultKind.DISK);
    Optional<String> recovery = replicator.recoveryReason();
    Optional<String> stopped = supervisor.stopReason();
    Optional<String> unconfirmed = replicator.unconfirmedReason();
    String halted = state.haltReason();
    boolean member = replicator.leadership().role() != Role.NONE;
    status.setCannotAppend(recovery.isPresent());
    if (halted != null) {
      set(status, NodeState.HALTED, halted);
    } else if (stopped.equals(Optional.of(RaftMemberSupervisor.FULL_SYNC))) {
      set(status.setCannotAppend(true), NodeState.SYNCING, stopped.get());
    } else if (stopped.isPresent()) {
      boolean full = stopped.get().equals(NodeState.DISK_FULL.label());
      set(status, full ? NodeState.DISK_FULL : NodeState.STOPPED, stopped.get());
    } else if (disk.isPresent()) {
      set(status, NodeState.DISK_STALLED, disk.get());
    } else if (replicator.isIsolated()) {
      set(
          status,
          NodeState.ISOLATED,
          "isolated by `quorate leader elect`; it rejoins automatically");
    } else if (!state.isOpen() && !member) {
      status.setState(NodeState.STARTING.label());
    } else if (fetcher.isFetching()) {
      status.setState(NodeState.SYNCING.label());
      if (fetcher.stats().lastError().isPresent()) {
        status.setReason(fetcher.withLastError("retrying"));
      }
    } else if (stall.isPresent()) {
      set(status, NodeState.STALLED, stall.get());
    } else if (recovery.isPresent()) {
      set(status, NodeState.RECOVERING, fetcher.withLastError(recovery.get()));
    } else if (replicator.log().isReplaying() && member) {
      set(status, NodeState.REPLAYING, replicator.log().toString());
    } else if (unconfirmed.isPresent()) {
      set(status, NodeState.UNCONFIRMED, unconfirmed.get());
    } else if (isDiskFull.getAsBoolean()) {
      set(
          status,
          NodeState.DISK_FULL,
          "free space is below disk.min_free_bytes; reads and deletes still work");
    }
  }

  private static void set(NodeStatus.Builder status, NodeState state, String reason) {
    status.setState(state.label()).setReason(reason);
  }
}
