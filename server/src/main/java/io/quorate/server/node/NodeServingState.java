package io.quorate.server.node;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupScheduler;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.bootstrap.Bootstrap;
import io.quorate.server.cluster.election.LeadershipHooks.Observation;
import io.quorate.server.config.ReplicationRole;
import io.quorate.server.http.NodeHealth;
import io.quorate.server.node.group.Group;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.replication.promotion.EpochWatcher;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the node's lifecycle state, and answers status requests and health probes based on it. The
 * node is either starting, serving clients as a member of its Raft group, halted by an error, or
 * shutting down.
 *
 * <p>This object is created before the Raft group, so that status and health are available during
 * startup. Thread-safe.
 */
final class NodeServingState implements NodeHealth {
  /** A future that completes with a description of the error if a fatal error halts this node. */
  final CompletableFuture<String> fatalError = new CompletableFuture<>();

  private final NodeProfile profile;
  private final DataDirectory directory;
  private final TransportSecurity security;
  private final Authorizer authorizer;
  private volatile Supplier<Optional<Group>> group = Optional::empty;
  private volatile Supplier<@Nullable String> startupObstacle;
  private volatile boolean stopping;

  /** The reason why this node has permanently stopped serving, or null if it has not. */
  private volatile @Nullable String retiredReason;

  NodeServingState(
      NodeProfile profile,
      DataDirectory directory,
      Bootstrap bootstrap,
      TransportSecurity security,
      Authorizer authorizer)
      throws IOException {
    this.profile = profile;
    this.directory = directory;
    this.security = security;
    this.authorizer = authorizer;
    this.startupObstacle = bootstrap::reason;
    this.retiredReason = directory.haltReason().orElse(null);
  }

  /**
   * Sets the component that supplies the currently open Raft group, from which this node's status
   * and health are derived.
   */
  void track(GroupLifecycle lifecycle) {
    group = lifecycle::current;
  }

  /**
   * Sets the component that opens the Raft group after bootstrap and after each promotion. From now
   * on, the node's status reports that component's latest failure as the reason why the group is
   * not open.
   */
  void track(EpochWatcher watcher) {
    startupObstacle = watcher::failureReason;
  }

  void markRetired(String reason) {
    retiredReason = reason;
  }

  void markStopping() {
    stopping = true;
  }

  Optional<String> retiredReason() {
    return Optional.ofNullable(retiredReason);
  }

  boolean isStopping() {
    return stopping;
  }

  /** Returns whether this node is shutting down or has permanently stopped serving. */
  boolean isFinished() {
    return stopping || retiredReason != null;
  }

  /**
   * Returns this node's open Raft group, even if the node has permanently stopped serving or has
   * halted on a fatal error.
   */
  Optional<Group> group() {
    return group.get();
  }

  /**
   * Returns this node's open Raft group, or empty if none is open or a fatal error has made it
   * unsafe to use.
   */
  Optional<Group> open() {
    return fatalError.isDone() ? Optional.empty() : group();
  }

  /**
   * Returns this node's open Raft group, or empty if the node is not a running member yet or has
   * permanently stopped serving.
   */
  Optional<Group> member() {
    return retiredReason == null ? open() : Optional.empty();
  }

  /**
   * Returns a description of what this node is waiting for before it can become a running member of
   * the cluster.
   */
  String waitingFor() {
    return withDialFailures(
        Stream.of(retiredReason, startupObstacle.get())
            .filter(cause -> cause != null && !cause.isEmpty())
            .findFirst()
            .orElse("starting"));
  }

  /** Appends the TLS errors that keep this node from reaching others, unless it has retired. */
  private String withDialFailures(String reason) {
    return security
        .dialFailures()
        .describe()
        .filter(_ -> retiredReason == null)
        .map(failures -> reason + "; " + failures)
        .orElse(reason);
  }

  String notServingMessage() {
    return profile.name() + " is not serving: " + (stopping ? "shutting down" : waitingFor());
  }

  /**
   * Returns why the process should be restarted. Damaged data and disk problems do not fail the
   * liveness probe, because a restart would not fix them.
   */
  @Override
  public Optional<String> notLiveReason() {
    return fatalError.isDone()
        ? Optional.of(fatalError.join())
        : member().flatMap(Group::notLiveReason);
  }

  @Override
  public Optional<String> notReadyReason() {
    return member()
        .map(group -> group.notReadyReason().map(this::withDialFailures))
        .orElseGet(() -> Optional.of(waitingFor()));
  }

  @Override
  public Optional<String> notWritableReason() {
    return member().map(Group::notWritableReason).orElseGet(() -> Optional.of(waitingFor()));
  }

  String metrics() {
    return open().map(Group::metrics).orElse("");
  }

  NodeStatus status() {
    Group running = member().orElse(null);
    return running == null
        ? NodeStatus.newBuilder()
            .setId(profile.name())
            .setNodeId(directory.nodeId())
            .setAddress(profile.grpc())
            .setRole("none")
            .setState(state())
            .setReason(waitingFor())
            .setVersion(profile.version())
            .setSecurity(security.status().setAuthEnforced(authorizer.isEnforced()))
            .build()
        : running.status();
  }

  private String state() {
    if (directory.removalReason().isPresent()) {
      return "removed";
    }
    return retiredReason == null ? "joining" : "halted";
  }

  Observation observeRole() {
    return retiredReason != null || directory.removalReason().isPresent()
        ? Observation.DEMOTED
        : open().map(Group::observeRole).orElse(Observation.UNDECIDED);
  }

  /**
   * Returns the replication role according to this node's data rather than its configuration, or
   * empty if the node does not belong to a cluster yet.
   */
  Optional<ReplicationRole> role() {
    return member()
        .map(
            group ->
                group.isWitness()
                    ? ReplicationRole.WITNESS
                    : isPrimary(group.spec(), group.isLeader())
                        ? ReplicationRole.PRIMARY
                        : ReplicationRole.REPLICA)
        .or(
            () ->
                directory
                    .enteredGroup()
                    .map(
                        group ->
                            isPrimary(group, false)
                                ? ReplicationRole.PRIMARY
                                : ReplicationRole.REPLICA));
  }

  /**
   * Returns whether this node is the primary. With automatic failover, replicas are voters too, so
   * a voter counts as the primary only if it is the leader or the only voter.
   */
  private boolean isPrimary(GroupSpec group, boolean isLeader) {
    return isLeader
        || group.voters().stream()
            .map(PeerAddress::id)
            .toList()
            .equals(List.of(directory.nodeId()));
  }

  /**
   * Returns the information that the backup scheduler needs to decide whether this node should
   * create the next backup: the source of its data, and its rank among the eligible nodes. Returns
   * empty if the node is not ready, is a witness, or has only the cluster's initial configuration.
   */
  Optional<BackupScheduler.NodeState> backupTurn() {
    return member()
        .filter(group -> group.notReadyReason().isEmpty() && !group.isWitness())
        .map(
            group -> {
              NodeStatus status = group.status();
              return new BackupScheduler.NodeState(
                  new BackupJob.Source(
                      profile.cluster(),
                      group.spec().groupId(),
                      profile.name(),
                      profile.grpc(),
                      status.getAppliedIndex()),
                  group.spec(),
                  group.archiveSource().state(),
                  BackupScheduler.rank(
                      profile.name(),
                      status.getLeader(),
                      group.spec().peers().stream().map(GroupSpec.Member::name).toList()));
            })
        .filter(state -> state.source().index() > 0);
  }
}
