package io.quorate.server.node;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupScheduler;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.bootstrap.Bootstrap;
import io.quorate.server.cluster.election.LeadershipHooks.Observation;
import io.quorate.server.config.ReplicationRole;
import io.quorate.server.health.MemberHealth;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.node.group.Group;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.replication.promotion.EpochWatcher;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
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
  private final AbstractNode node;
  private final NodeProfile profile;
  private final DataDirectory directory;
  private final Bootstrap bootstrap;
  private final Authorizer authorizer;
  private final DiskSpaceMonitor disk;
  private volatile @Nullable GroupLifecycle lifecycle;
  private volatile @Nullable EpochWatcher watcher;

  /** The reason why this node has permanently stopped serving, or null if it has not. */
  private volatile @Nullable String retiredReason;

  NodeServingState(
      AbstractNode node,
      NodeProfile profile,
      Bootstrap bootstrap,
      Authorizer authorizer,
      DiskSpaceMonitor disk)
      throws IOException {
    this.node = node;
    this.profile = profile;
    this.directory = node.directory;
    this.bootstrap = bootstrap;
    this.authorizer = authorizer;
    this.disk = disk;
    this.retiredReason = directory.haltReason().orElse(null);
  }

  /**
   * Sets the component that supplies the currently open Raft group, from which this node's status
   * and health are derived.
   */
  void track(GroupLifecycle lifecycle) {
    this.lifecycle = lifecycle;
  }

  /**
   * Sets the component that opens the Raft group after bootstrap and after each promotion. From now
   * on, the node's status reports that component's latest failure as the reason why the group is
   * not open.
   */
  void track(EpochWatcher watcher) {
    this.watcher = watcher;
  }

  void markRetired(String reason) {
    retiredReason = reason;
  }

  Optional<String> retiredReason() {
    return Optional.ofNullable(retiredReason);
  }

  /** Returns whether this node is shutting down or has permanently stopped serving. */
  boolean isFinished() {
    return node.isStopping() || retiredReason != null;
  }

  /**
   * Returns this node's open Raft group, even if the node has permanently stopped serving or has
   * halted on a fatal error.
   */
  Optional<Group> group() {
    GroupLifecycle tracked = lifecycle;
    return tracked == null ? Optional.empty() : tracked.current();
  }

  /**
   * Returns this node's open Raft group, or empty if none is open or a fatal error has made it
   * unsafe to use.
   */
  Optional<Group> open() {
    return node.fatalError().isPresent() ? Optional.empty() : group();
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
    EpochWatcher tracked = watcher;
    return withDialFailures(
        Stream.of(retiredReason, tracked == null ? bootstrap.reason() : tracked.failureReason())
            .filter(cause -> cause != null && !cause.isEmpty())
            .findFirst()
            .orElse("starting"));
  }

  /** Appends the TLS errors that keep this node from reaching others, unless it has retired. */
  private String withDialFailures(String reason) {
    return node.security
        .dialFailures()
        .describe()
        .filter(_ -> retiredReason == null)
        .map(failures -> reason + "; " + failures)
        .orElse(reason);
  }

  @Override
  public String notServingMessage() {
    return profile.name()
        + " is not serving: "
        + (node.isStopping() ? "shutting down" : waitingFor());
  }

  /**
   * Returns why the process should be restarted. Damaged data and disk problems do not fail the
   * liveness probe, because a restart would not fix them.
   */
  @Override
  public Optional<String> notLiveReason() {
    return node.fatalError().or(() -> member().flatMap(group -> group.health().notLiveReason()));
  }

  @Override
  public Optional<String> notReadyReason() {
    return problem(MemberHealth::notReadyReason).or(this::etcdProblem);
  }

  /** Makes a rolling restart wait until this member serves etcd's clients again. */
  private Optional<String> etcdProblem() {
    return node.servers().etcd().flatMap(EtcdPort::notReadyReason);
  }

  @Override
  public Optional<String> notServingReason() {
    return problem(MemberHealth::notServingReason);
  }

  private Optional<String> problem(Function<MemberHealth, Optional<String>> check) {
    return member()
        .map(group -> check.apply(group.health()).map(this::withDialFailures))
        .orElseGet(() -> Optional.of(waitingFor()));
  }

  @Override
  public Optional<String> notWritableReason() {
    return member()
        .map(group -> group.notWritableReason().or(this::etcdProblem))
        .orElseGet(() -> Optional.of(waitingFor()));
  }

  @Override
  public String metrics() {
    return open().map(Group::metrics).orElse("") + node.nodeMetrics(disk);
  }

  @Override
  public NodeStatus status() {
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
            .setSecurity(node.security.status().setAuthEnforced(authorizer.isEnforced()))
            .build()
        : running.status();
  }

  /**
   * Lists the members against which the certificates of other nodes are checked. They come from the
   * open group, or from the data directory until the group is open, and from the configuration.
   */
  List<PeerVerifier.Member> knownMembers() {
    return Stream.concat(
            group().map(Group::knownPeers).orElseGet(this::recordedPeers).stream()
                .map(peer -> new PeerVerifier.Member(peer.id(), peer.name(), peer.grpc())),
            profile.initialMembers().entrySet().stream()
                .map(member -> new PeerVerifier.Member("", member.getKey(), member.getValue())))
        .toList();
  }

  private Collection<PeerAddress> recordedPeers() {
    return directory.enteredGroup().stream()
        .flatMap(group -> group.peers().stream())
        .map(GroupSpec.Member::address)
        .toList();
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
        .map(group ->
            group.isWitness()
                ? ReplicationRole.WITNESS
                : isPrimary(group.spec(), group.isLeader())
                    ? ReplicationRole.PRIMARY
                    : ReplicationRole.REPLICA)
        .or(() ->
            directory
                .enteredGroup()
                .map(group ->
                    isPrimary(group, false) ? ReplicationRole.PRIMARY : ReplicationRole.REPLICA));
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
        .filter(group -> group.health().notServingReason().isEmpty() && !group.isWitness())
        .map(group -> {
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
