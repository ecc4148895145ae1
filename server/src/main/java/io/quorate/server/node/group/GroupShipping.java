package io.quorate.server.node.group;

import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.UpstreamInfo;
import io.quorate.proto.internal.v1.UpstreamNode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.TopologySource;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.health.MemberHealth;
import io.quorate.server.raft.RetainedLog;
import io.quorate.server.replication.monitor.ReplicaStatusPublisher;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.shipping.LogShipper;
import io.quorate.server.shipping.MirrorTracker;
import io.quorate.server.shipping.Upstream;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Makes a member the upstream of mirrors, and learns about the mirrors of the other members. */
final class GroupShipping implements Upstream {
  private static final Duration DISCOVERY_INTERVAL = Duration.ofSeconds(2);

  final LogShipper shipper;
  final TopologySource topology;

  private final GroupCoreComponents core;
  private final ReadService reader;
  private final StatusService statusService;
  private final MirrorTracker mirrors;

  GroupShipping(
      GroupCoreComponents core,
      ReadService reader,
      StatusService statusService,
      ReplicaStatusPublisher replicas,
      MemberHealth health) {
    this.core = core;
    this.reader = reader;
    this.statusService = statusService;
    this.mirrors = new MirrorTracker(core.holds, System::nanoTime);
    this.topology =
        new GroupTopologySource(
            core.replicator,
            replicas,
            health,
            mirrors,
            core.config.get(NodeSettings.REGION),
            core.config.get(RequestSettings.READ_WEIGHT));
    this.shipper = core.resources.add(new LogShipper(this, mirrors));
    core.statusFields.add(
        status -> status.addAllMirrors(mirrors.mirrors()).setMirrorBytesSent(shipper.bytesSent()));
    core.metrics
        .mirrors()
        .logShipping(shipper::bytesSent, shipper::connectedMirrors, mirrors::mirrors);
  }

  void start() {
    core.when(
        DISCOVERY_INTERVAL,
        () -> core.holds.minIndex().isPresent() || !mirrors.topology().isEmpty(),
        "quorate-mirror-discovery",
        this::discover);
  }

  /**
   * Asks the other members for their mirrors. Every mirror has a retention hold, so a cluster
   * without holds sends no requests.
   */
  private void discover() {
    List<String> peers =
        core.witness || core.holds.minIndex().isEmpty()
            ? List.of()
            : List.copyOf(core.replicator.otherMemberIds());
    var responses = peers.stream().map(core::statusOf).toList();
    mirrors.onReportedElsewhere(
        responses.stream()
            .flatMap(response -> response.join().stream())
            .flatMap(status -> status.getMirrorsList().stream())
            .toList());
  }

  @Override
  public LocalState state() {
    return core.state;
  }

  @Override
  public RetainedLog log() {
    return core.replicator.log();
  }

  @Override
  public UpstreamInfo info() {
    return UpstreamInfo.newBuilder()
        .setCluster(core.config.cluster())
        .setGroupId(core.replicator.groupId())
        .addPath(
            UpstreamNode.newBuilder()
                .setNodeId(core.replicator.self())
                .setName(core.node.profile().name())
                .setAddress(core.node.profile().grpc())
                .setMember(true))
        .setTopology(topology.current())
        .build();
  }

  @Override
  public Optional<String> refusal() {
    String name = core.node.profile().name();
    if (core.witness) {
      return Optional.of(
          name + " is a witness, which stores no data; list another member in mirror.upstreams");
    }
    String halted = core.state.haltReason();
    if (halted != null) {
      return Optional.of(name + " has halted: " + halted);
    }
    if (core.isAccessControlPending()) {
      return Optional.of(
          name
              + " has auth.required, but the leader has not enabled access control for mirrors yet;"
              + " if this persists, run `quorate auth enable`");
    }
    return reader.areReadsBlocked()
        ? Optional.of(name + " has not received the cluster's data yet")
        : Optional.empty();
  }

  @Override
  public CompletableFuture<TailReadIndexReply> readIndex(Consistency level, Deadline deadline) {
    return reader
        .readIndex(level == Consistency.EVENTUAL ? Consistency.BOUNDED : level, deadline)
        .thenApply(confirmed ->
            TailReadIndexReply.newBuilder()
                .setTerm(confirmed.term())
                .setIndex(confirmed.index())
                .setConfirmedAgeMs(confirmed.ageMs(System.nanoTime()))
                .build());
  }

  @Override
  public CompletableFuture<ClusterStatus> clusterStatus(Deadline deadline) {
    return statusService.cluster(deadline);
  }
}
