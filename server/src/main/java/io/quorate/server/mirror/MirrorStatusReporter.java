package io.quorate.server.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.engine.DigestRoot;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.server.api.TopologySource;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.node.Version;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.shipping.MirrorTracker;
import io.quorate.status.ClusterStatusSummarizer;
import io.quorate.status.MirrorReports;
import io.quorate.status.NodeRole;
import io.quorate.status.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Reports a mirror's status, health and topology from local information. Thread-safe. */
final class MirrorStatusReporter implements NodeHealth, TopologySource {
  static final String STARTING = "starting";
  static final String DISCONNECTED = "disconnected";
  static final String DIVERGED = "diverged";

  private final NodeConfig config;
  private final String nodeId;
  private final MirrorState state;
  private final MirrorTracker descendants;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final MirrorNode node;
  private volatile boolean started;

  @GuardedBy("this")
  private Topology announced = Topology.getDefaultInstance();

  MirrorStatusReporter(
      NodeConfig config,
      String nodeId,
      MirrorState state,
      MirrorTracker descendants,
      MirrorNode node) {
    this.config = config;
    this.nodeId = nodeId;
    this.state = state;
    this.descendants = descendants;
    this.node = node;
  }

  void markStarted() {
    started = true;
  }

  /** Returns why client requests are not accepted yet, or no longer. */
  Optional<String> closedReason() {
    boolean stopping = node.isStopping();
    if (stopping || !started) {
      return Optional.of(stopping ? "shutting down" : "starting");
    }
    return notLiveReason();
  }

  @Override
  public String notServingMessage() {
    return config.nodeName() + " is not serving: " + closedReason().orElse("starting");
  }

  @Override
  public Optional<String> notLiveReason() {
    return node.fatalError();
  }

  @Override
  public Optional<String> notReadyReason() {
    var status = MirrorStatus.newBuilder();
    node.source().describe(status);
    String cause = status.getReason();
    return obstacle()
        .map(reason -> cause.isEmpty() || reason.contains(cause) ? reason : reason + "; " + cause);
  }

  /** Returns why clients should read from another node. */
  private Optional<String> obstacle() {
    return closedReason().or(state::notServingReason).or(this::staleReason);
  }

  private Optional<String> staleReason() {
    if (!node.source().confirmsReads()) {
      return Optional.empty();
    }
    ConfirmedReadIndex point = state.confirmation();
    if (point == null) {
      return Optional.of("no leader has confirmed this mirror's data yet");
    }
    long ageMs = point.ageMs(System.nanoTime());
    return ageMs <= config.get(ReplicationSettings.MAX_LAG).toMillis()
        ? Optional.empty()
        : Optional.of(
            "this mirror's data is up to %d ms old, which exceeds replication.max_lag"
                .formatted(ageMs));
  }

  @Override
  public Optional<String> notWritableReason() {
    return Optional.of(node.source().readOnlyError().error().getMessage());
  }

  MirrorStatus mirror() {
    TermIndex applied = state.applied();
    var status =
        MirrorStatus.newBuilder()
            .setName(config.nodeName())
            .setNodeId(nodeId)
            .setAddress(config.grpcAddress())
            .setHttp(config.httpAddress())
            .setRegion(config.get(NodeSettings.REGION))
            .setReadWeight(config.get(RequestSettings.READ_WEIGHT))
            .setVersion(Version.TEXT)
            .setSettings(node.settingsStatus())
            .setLastEntryMs(state.lastEntryMs())
            .setServesReads(obstacle().isEmpty());
    Optional<DigestRoot> digest = state.local().query(Engine::digest);
    if (digest.isPresent()) {
      applied = digest.get().applied();
      status.setDigest(digest.get().root());
    }
    status.setTerm(applied.term()).setAppliedIndex(Math.max(0, applied.index()));
    state.stalenessMs().ifPresent(status::setStalenessMs);
    node.source().describe(status);
    notLiveReason().ifPresent(reason -> status.setState(MirrorReports.HALTED).setReason(reason));
    return status.build();
  }

  @Override
  public String metrics() {
    return node.metrics();
  }

  @Override
  public NodeStatus status() {
    MirrorStatus mirror = mirror();
    Topology topology = node.source().topology();
    var status =
        NodeStatus.newBuilder()
            .setId(mirror.getName())
            .setNodeId(nodeId)
            .setAddress(mirror.getAddress())
            .setHttp(mirror.getHttp())
            .setRegion(mirror.getRegion())
            .setReadWeight(mirror.getReadWeight())
            .setVersion(mirror.getVersion())
            .setRole(NodeRole.MIRROR.label())
            .setReachable(true)
            .setState(nodeState(mirror).label())
            .setReason(mirror.getReason())
            .setTerm(mirror.getTerm())
            .setAppliedIndex(mirror.getAppliedIndex())
            .setCommitIndex(mirror.getAppliedIndex())
            .setDurableIndex(Math.max(0, state.local().durable().index()))
            .setDigest(mirror.getDigest())
            .setDigestIndex(mirror.getAppliedIndex())
            .setLagMs(mirror.hasStalenessMs() ? mirror.getStalenessMs() : -1)
            .setCatchUpMs(-1)
            .setBytesReceived(mirror.getBytesReceived())
            .setFullSyncs(mirror.getFullSyncs())
            .setWallMs(System.currentTimeMillis())
            .setMirror(mirror)
            .addAllMirrors(descendants.mirrors());
    topology.getNodesList().stream()
        .filter(it -> it.getAddress().equals(topology.getLeader()))
        .forEach(leader -> status.setLeader(leader.getName()));
    state.local().query(Engine::timeMs).ifPresent(status::setTimeMs);
    state.local().query(Engine::countKeys).ifPresent(status::setKeys);
    state
        .local()
        .query(Engine::stats)
        .ifPresent(
            stats -> status.setDataBytes(stats.diskBytes()).setOperations(stats.nextChange() - 1));
    return node.completeStatus(status);
  }

  private static NodeState nodeState(MirrorStatus mirror) {
    return switch (mirror.getState()) {
      case STARTING -> NodeState.STARTING;
      case MirrorReports.SYNCING, DIVERGED -> NodeState.SYNCING;
      case DISCONNECTED -> NodeState.ISOLATED;
      case MirrorReports.DISK_FULL -> NodeState.DISK_FULL;
      case MirrorReports.HALTED -> NodeState.HALTED;
      default -> mirror.getServesReads() ? NodeState.RUNNING : NodeState.LAGGING;
    };
  }

  /** Returns what this mirror knows about its cluster while it cannot reach a member. */
  ClusterStatus.Builder ownView(String reason) {
    TermIndex applied = state.applied();
    return ClusterStatusSummarizer.addTo(
        ClusterStatus.newBuilder()
            .setCluster(config.cluster())
            .setGroupId(state.groupId())
            .setEpoch(TermHistory.epochOf(applied.term()))
            .setTerm(applied.term())
            .setCommitIndex(Math.max(0, applied.index()))
            .setReportedBy(config.nodeName())
            .setReason(reason));
  }

  /** Adds this mirror and its descendants to a status, unless they are listed as reachable. */
  ClusterStatus withOwnMirrors(ClusterStatus.Builder status) {
    var mirrors = new ArrayList<>(status.getMirrorsList());
    if (mirrors.stream()
        .noneMatch(it -> it.getNodeId().equals(nodeId) && MirrorReports.isReachable(it))) {
      mirrors.add(mirror());
      mirrors.addAll(descendants.mirrors());
    }
    return status.clearMirrors().addAllMirrors(MirrorReports.merge(mirrors)).build();
  }

  @Override
  public Topology current() {
    Topology upstream = node.source().topology();
    var mirrors = new TreeMap<String, TopologyNode>();
    upstream.getMirrorsList().forEach(it -> mirrors.put(it.getId(), it));
    descendants.topology().forEach(it -> mirrors.put(it.getId(), it));
    mirrors.put(nodeId, MirrorReports.toTopologyNode(mirror()));
    return upstream.toBuilder()
        .setSelf(nodeId)
        .setEpoch(TermHistory.epochOf(state.applied().term()))
        .clearMirrors()
        .addAllMirrors(mirrors.values())
        .build();
  }

  /** Notifies the connected clients if the topology has changed. */
  synchronized void announce() {
    Topology topology = current();
    if (!topology.equals(announced)) {
      announced = topology;
      listeners.forEach(Runnable::run);
    }
  }

  @Override
  public Subscription onChange(Runnable listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }
}
