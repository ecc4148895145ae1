package io.quorate.chaos.explorer;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodeFaults.NodeThread;
import io.quorate.chaos.explorer.Plan.Step;
import io.quorate.chaos.explorer.Plan.Target;
import io.quorate.chaos.explorer.Plan.Topology;
import io.quorate.chaos.network.Connection;
import io.quorate.chaos.network.Link;
import io.quorate.chaos.network.NameServer;
import io.quorate.chaos.scenario.ScenarioLog;
import io.quorate.client.ClusterStatus.WriteQuorum;
import io.quorate.client.NodeStatus;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplicationMode;
import io.quorate.server.api.Deadline;
import io.quorate.status.NodeState;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Performs the steps of a plan on a cluster. It skips those after which the cluster could not
 * recover without a loss, and ignores operations that the cluster rejects, except for a promotion
 * that nothing prevents. Not thread-safe.
 */
final class Operator implements AutoCloseable {
  static final String HALT_REASON = "halted by the fault explorer";

  /** How long a step waits for its effect, which other faults may prevent. */
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(3);

  /** How long the workloads run with a latency before the next step. */
  private static final Duration DELAY_PERIOD = Duration.ofSeconds(1);

  private static final int MIN_MEMBERS = 3;

  private final Cluster cluster;
  private final ScenarioLog journal;
  private final QuorateClient client;
  private final List<ClusterNode> all;
  private final ActiveFaults faults;
  private final ServiceChecks checks;

  /** The nodes that have been started, and the settings with which they start again. */
  private final Map<ClusterNode, List<String>> started = new HashMap<>();

  /** The started nodes, except mirrors and those whose removal has been requested. */
  private final Set<ClusterNode> members = new LinkedHashSet<>();

  private final List<CompletableFuture<?>> operations = new ArrayList<>();
  private final List<Path> obstacles = new ArrayList<>();
  private ClusterNode leader;
  private ClusterNode lastTarget;

  /** The last member that has lost its data. Another one may do so only once it has recovered. */
  private @Nullable ClusterNode damaged;

  /** Whether an operation has failed in a way that may have left a change half done. */
  private volatile boolean hasUnknownOutcome;

  Operator(Cluster cluster, Topology topology, ScenarioLog journal) {
    this.cluster = cluster;
    this.journal = journal;
    this.client = cluster.clientBuilder().timeout(STEP_TIMEOUT).build();
    this.all = Stream.concat(cluster.nodes().stream(), cluster.mirrors().stream()).toList();
    this.faults = new ActiveFaults(cluster);
    cluster.nodes().stream().filter(ClusterNode::isUp).forEach(members::add);
    members.forEach(node -> started.put(node, List.of()));
    if (topology == Topology.WITNESS) {
      started.put(cluster.node(3), List.of("node.role=witness"));
      members.add(cluster.node(3));
    }
    cluster.mirrors().forEach(mirror -> started.put(mirror, List.of()));
    restart();
    cluster.awaitAllServing();
    this.leader = cluster.leader();
    this.lastTarget = leader;
    this.checks =
        new ServiceChecks(
            cluster, topology == Topology.WITNESS ? Set.of(cluster.node(3)) : Set.of(), journal);
  }

  void perform(Step step) throws IOException {
    // An overlapping step must not be delayed, so it relies on the last known leader.
    if (operations.stream().allMatch(CompletableFuture::isDone)) {
      leader = cluster.readyLeader().orElse(leader);
    }
    var node = resolve(step.target());
    if (step.action().hasTarget) lastTarget = node;
    journal.line("%s%s", step, step.action().hasTarget ? " on " + node : "");
    BooleanSupplier effect =
        switch (step.action()) {
          case ISOLATE -> isolate(node, Link::drop, Link::drop);
          case HOLD -> isolate(node, Link::hold, Link::hold);
          case HOLD_SENT -> isolate(node, Link::hold, _ -> {});
          case DELAY -> delay(node);
          case BLOCK_HEARTBEATS_FROM -> blockFrom(node, Connection.HEARTBEATS);
          case BLOCK_HEARTBEATS_TO -> blockTo(node, Connection.HEARTBEATS);
          case BLOCK_ENTRIES_FROM -> blockFrom(node, Connection.ENTRIES);
          case BLOCK_ENTRIES_TO -> blockTo(node, Connection.ENTRIES);
          case BLOCK_PEER_FROM -> blockFrom(node, Connection.PEER);
          case BLOCK_PEER_TO -> blockTo(node, Connection.PEER);
          case DROP_LARGE ->
              now(() -> faults.disturbLinks(node, Link::dropLargePackets, Link::dropLargePackets));
          case BLOCK_APPLY -> onMember(node, () -> faults.block(node, NodeThread.APPLY));
          case BLOCK_PROPOSER -> onMember(node, () -> faults.block(node, NodeThread.PROPOSER));
          case DEADLOCK -> onMember(node, () -> faults.block(node, NodeThread.RAFT_MONITOR));
          case SLOW_DISK -> onMember(node, () -> faults.slowDisk(node));
          case NO_DNS -> silenceDns();
          case KILL -> kill(node);
          case WIPE, WIPE_STATE, HALT -> damage(step);
          case FAIL_WRITES -> failWrites(node);
          case ADD -> add();
          case REMOVE -> remove(node);
          case INTERRUPT_REMOVAL -> interruptRemoval();
          case PURGE -> purge();
          case TRANSFER -> transfer(node == leader ? resolve(Target.FOLLOWER) : node);
          case PROMOTE -> promote(step);
          case TOGGLE_FAILOVER -> operate(() -> client.replication().setAutoFailover(!isElected()));
          case NEXT_MODE -> operate(() -> client.replication().setMode(nextMode()));
          case REPEAT -> repeat();
          case CHECK -> now(() -> check(false));
          case CHECK_LATE -> now(() -> check(true));
          case RELEASE -> afterwardCaughtUp(faults::healLinks);
          case RESTART -> afterwardCaughtUp(this::restart);
          case REPAIR -> repair();
        };
    if (!step.overlaps()) awaitEffect(effect);
  }

  private static void awaitEffect(BooleanSupplier effect) {
    var deadline = System.nanoTime() + STEP_TIMEOUT.toNanos();
    while (!effect.getAsBoolean() && System.nanoTime() - deadline < 0) {
      Await.pause();
    }
  }

  private ClusterNode resolve(Target target) {
    var ordered = cluster.nodes().stream().filter(members::contains).toList();
    var position = ordered.indexOf(leader);
    return switch (target) {
      case LEADER -> leader;
      case FOLLOWER -> ordered.get((position + 1) % ordered.size());
      case OTHER -> ordered.get((position + 2) % ordered.size());
      case SAME -> lastTarget;
      case MIRROR -> cluster.mirrors().getFirst();
    };
  }

  private BooleanSupplier isolate(ClusterNode node, Consumer<Link> sent, Consumer<Link> received) {
    faults.disturbLinks(node, sent, received);
    try {
      var _ = node.direct().put("uncommitted", "1", Duration.ofMillis(50));
    } catch (StatusRuntimeException expected) {
      // A leader keeps the write in its log.
    }
    return isReplaced(node);
  }

  private BooleanSupplier delay(ClusterNode node) {
    faults.delay(node);
    return after(DELAY_PERIOD);
  }

  private BooleanSupplier blockFrom(ClusterNode node, Connection connection) {
    return now(() -> faults.disturbLinks(node, link -> link.block(connection), _ -> {}));
  }

  private BooleanSupplier blockTo(ClusterNode node, Connection connection) {
    return now(() -> faults.disturbLinks(node, _ -> {}, link -> link.block(connection)));
  }

  private BooleanSupplier onMember(ClusterNode node, Runnable fault) {
    return members.contains(node) && node.isRunning() ? now(fault) : skip();
  }

  private BooleanSupplier silenceDns() {
    faults.silenceDns();
    return after(NameServer.CACHE_TTL);
  }

  private void check(boolean late) {
    operations.forEach(CompletableFuture::join);
    var running = cluster.nodes().stream().filter(ClusterNode::isRunning).toList();
    var impaired = faults.impaired();
    running.stream().filter(node -> !members.contains(node)).forEach(impaired::add);
    if (damaged != null && !isRunning(cluster.status().get(damaged))) impaired.add(damaged);
    checks.run(running, impaired, faults.bound(), late);
  }

  private BooleanSupplier kill(ClusterNode node) {
    if (node.isRunning()) node.kill();
    return isReplaced(node);
  }

  /** Returns the condition that the cluster has done what it will do about a failed node. */
  private BooleanSupplier isReplaced(ClusterNode node) {
    return node != leader
        ? () -> true
        : () ->
            cluster.status().entrySet().stream()
                    .noneMatch(it -> it.getKey() != node && it.getValue().voter())
                || cluster.readyLeader().filter(next -> next != node).isPresent();
  }

  private BooleanSupplier damage(Step step) throws IOException {
    var node = lastTarget == leader ? resolve(Target.FOLLOWER) : lastTarget;
    var isMirror = cluster.mirrors().contains(node);
    if (!node.isRunning()
        || !(isMirror || (members.contains(node) && canSpare(node, MIN_MEMBERS)))) {
      return skip();
    }
    var wipes = isMirror || step.action() == Plan.Action.WIPE;
    if (!wipes && !hasState(node)) return skip();
    journal.line("  %s loses its data", node);
    lastTarget = node;
    node.kill();
    if (!isMirror) damaged = node;
    if (wipes) {
      wipe(node);
    } else if (step.action() == Plan.Action.WIPE_STATE) {
      node.wipeState();
    } else {
      new StateDirectory(node.group().resolve("state")).markUnusable(HALT_REASON);
    }
    return () -> true;
  }

  /** Returns false for a node that is still waiting to join. */
  private static boolean hasState(ClusterNode node) throws IOException {
    var groups = node.data().resolve("groups");
    if (Files.notExists(groups)) return false;
    try (var each = Files.list(groups)) {
      return each.anyMatch(group -> Files.exists(group.resolve("state")));
    }
  }

  /**
   * Returns whether the cluster can lose a member for good.
   *
   * @param required the number of members that the leader must count, including this one
   */
  private boolean canSpare(ClusterNode node, int required) {
    if (!operations.stream().allMatch(CompletableFuture::isDone)
        || !cluster.readyLeader().equals(Optional.of(leader))
        || node == leader) {
      return false;
    }
    try {
      var status = leader.direct().status(STEP_TIMEOUT);
      var voters = status.getRaftConfiguration().getVoterIdsList();
      var counted = voters.size() > 1 ? voters : status.getReplication().getMemberIdsList();
      var ids = members.stream().flatMap(member -> member.id().stream()).toList();
      return ids.containsAll(counted)
          && counted.size() >= required
          && status.getRaftConfiguration().getIndex() <= status.getAppliedIndex()
          && (damaged == null || isRunning(cluster.status().get(damaged)));
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  private static boolean isRunning(@Nullable NodeStatus status) {
    return status != null && status.state() == NodeStatus.State.RUNNING;
  }

  /** Empties a stopped node's directory, and configures it to join the other nodes. */
  private void wipe(ClusterNode node) {
    node.wipe();
    if (cluster.mirrors().contains(node)) return;
    var settings = new ArrayList<>(started.getOrDefault(node, List.of()));
    settings.add(
        cluster.nodes().stream()
            .filter(other -> other != node)
            .map(other -> other.name() + "=" + other.advertisedAddress())
            .collect(Collectors.joining(",", "members=", "")));
    started.put(node, settings);
  }

  /** Blocks the temporary files through which a node replaces its small files. */
  private BooleanSupplier failWrites(ClusterNode node) throws IOException {
    if (node.id().isEmpty()
        || !node.isRunning()
        || !isRunning(cluster.status().get(node))
        || !members.contains(node)) {
      return skip();
    }
    faults.impair(node);
    var group = node.group();
    for (var file :
        List.of(
            node.data().resolve("node.json"),
            group.resolve("current/raft-meta"),
            group.resolve("installed-snapshot"),
            group.resolve("state/CURRENT"))) {
      var obstacle = file.resolveSibling(file.getFileName() + ".new");
      if (obstacle.toFile().mkdir()) obstacles.add(obstacle);
    }
    return () -> true;
  }

  private BooleanSupplier add() {
    var spare = cluster.nodes().stream().filter(node -> !started.containsKey(node)).findFirst();
    if (spare.isEmpty()) return skip();
    var node = spare.get();
    wipe(node);
    members.add(node);
    start(node);
    return () -> {
      var status = cluster.status();
      var voters = status.values().stream().filter(NodeStatus::voter).count();
      var added = status.get(node);
      return added != null && isRunning(added) && (voters == 1 || added.voter());
    };
  }

  private BooleanSupplier remove(ClusterNode target) {
    var node = target == leader ? resolve(Target.FOLLOWER) : target;
    if (!members.contains(node) || !canSpare(node, MIN_MEMBERS + 1)) return skip();
    return requestRemoval(node);
  }

  private BooleanSupplier interruptRemoval() {
    if (members.size() == MIN_MEMBERS) awaitEffect(add());
    var node = resolve(Target.FOLLOWER);
    awaitEffect(() -> canSpare(node, MIN_MEMBERS + 1));
    if (cluster.status().values().stream().filter(NodeStatus::voter).count() <= MIN_MEMBERS
        || !canSpare(node, MIN_MEMBERS + 1)) {
      return skip();
    }
    members.stream()
        .filter(other -> other != node && other != leader)
        .forEach(other -> faults.drop(leader, other));
    var _ = requestRemoval(node);
    awaitEffect(() -> !cluster.readyLeader().equals(Optional.of(leader)));
    return kill(leader);
  }

  private BooleanSupplier requestRemoval(ClusterNode node) {
    journal.line("  %s is removed", node);
    members.remove(node);
    // A node that learns of its removal from a later epoch logs it as an error.
    cluster.allowErrors("stopped serving: " + node.name() + " was removed from the cluster");
    return operate(() -> client.admin().forceRemoveNode(node.name()));
  }

  private BooleanSupplier purge() {
    var before = cluster.status().values().stream().mapToLong(it -> it.raft().commitIndex()).max();
    var written =
        operate(() -> {
          for (var i = 0; i < 15; i++) client.kv().put("large", new byte[900_000]);
          return "written";
        });
    return () ->
        written.getAsBoolean()
            && cluster.status().values().stream()
                .filter(it -> it.raft().leaderReady())
                .allMatch(it -> it.raft().logStartIndex() > before.orElse(0));
  }

  private BooleanSupplier transfer(ClusterNode node) {
    return operate(() ->
        isElected()
            ? client.admin().transferLeadership(node.name(), STEP_TIMEOUT)
            : client.replication().promote(node.name()));
  }

  private BooleanSupplier promote(Step step) {
    if (step.overlaps() || !mustPromote()) return operate(() -> client.replication().promote());
    journal.line("  must succeed");
    var replication = client.replication().withTimeout(Cluster.TIMEOUT);
    var deadline = Deadline.after(AvailabilityCheck.BOUND);
    while (true) {
      var isLate = deadline.isPast();
      try {
        journal.line("  %s", replication.promote());
        return () -> true;
      } catch (QuorateException e) {
        // A node may still be recovering from an earlier fault, or miss a query on a busy machine.
        if (isLate) throw new AssertionError("a promotion had to succeed: " + e.getMessage(), e);
        journal.line("  failed: %s", e.getMessage());
        Await.pause();
      }
    }
  }

  /**
   * Returns whether nothing prevents a promotion: no fault or change is in progress, all replicas
   * follow an appointed primary, and that primary either runs or has every write on a replica.
   */
  private boolean mustPromote() {
    if (!operations.stream().allMatch(CompletableFuture::isDone)
        || hasUnknownOutcome
        || damaged != null
        || !faults.impaired().isEmpty()
        || cluster.network().names().isSilent()
        || cluster.nodes().stream()
            .anyMatch(it -> started.containsKey(it) != members.contains(it))) {
      return false;
    }
    var terms = new HashSet<Long>();
    for (var node : members) {
      if (node == leader && !node.isRunning()) continue;
      try {
        var status = node.direct().status(STEP_TIMEOUT);
        var configuration = status.getRaftConfiguration();
        terms.add(status.getTerm());
        if (NodeState.of(status) != NodeState.RUNNING
            || !configuration.getVoterIdsList().equals(leader.id().stream().toList())
            || configuration.getIndex() > status.getAppliedIndex()
            || (!leader.isRunning() && status.getReplication().getMembers() < 2)) {
          return false;
        }
      } catch (StatusRuntimeException e) {
        return false;
      }
    }
    return terms.size() == 1;
  }

  private boolean isElected() {
    return client.admin().status().writeQuorum().map(WriteQuorum::autoFailover).orElse(true);
  }

  private ReplicationMode nextMode() {
    var mode = client.admin().status().writeQuorum().map(WriteQuorum::mode);
    return switch (mode.orElse(ReplicationMode.CONSENSUS)) {
      case ASYNC -> ReplicationMode.SEMI_SYNC;
      case SEMI_SYNC -> ReplicationMode.SYNC;
      default -> ReplicationMode.ASYNC;
    };
  }

  /** Starts an operation, and returns the condition that it has succeeded or failed. */
  private BooleanSupplier operate(Supplier<?> call) {
    var operation =
        CompletableFuture.runAsync(
            () -> {
              try {
                journal.line("  %s", call.get());
              } catch (QuorateException e) {
                if (e.outcome() != Outcome.NOT_APPLIED) hasUnknownOutcome = true;
                journal.line("  failed: %s", e.getMessage());
              }
            },
            Thread::startVirtualThread);
    operations.add(operation);
    return operation::isDone;
  }

  private BooleanSupplier skip() {
    journal.line("  skipped");
    return () -> true;
  }

  private BooleanSupplier repeat() {
    all.forEach(from -> all.forEach(to -> cluster.network().link(from.name(), to.name()).repeat()));
    // The repeated requests have no visible effect, unless there is a bug.
    return after(Duration.ofMillis(200));
  }

  private static BooleanSupplier after(Duration period) {
    return Deadline.after(period)::isPast;
  }

  /** Runs an action whose effect the next step does not wait for. */
  private static BooleanSupplier now(Runnable action) {
    action.run();
    return () -> true;
  }

  private void restart() {
    all.stream()
        .filter(node -> started.containsKey(node) && !node.isRunning())
        .forEach(this::start);
  }

  private void start(ClusterNode node) {
    faults.onStart(node);
    node.start(started.getOrDefault(node, List.of()).toArray(String[]::new));
  }

  private BooleanSupplier repair() {
    var caughtUp = afterwardCaughtUp(this::endFaults);
    return () -> resyncHalted() && caughtUp.getAsBoolean();
  }

  private void endFaults() {
    try {
      for (var obstacle : obstacles) {
        if (Files.isDirectory(obstacle)) Files.delete(obstacle);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    obstacles.clear();
    faults.endAll();
    restart();
  }

  /** Starts a resync of the node that a step has halted. Returns true if it is not halted. */
  private boolean resyncHalted() {
    var node = damaged;
    var status = node == null ? null : cluster.status().get(node);
    if (status == null || !status.reason().orElse("").contains(HALT_REASON)) return true;
    try {
      var _ = client.admin().startResync(status.name());
    } catch (QuorateException | IllegalArgumentException e) {
      // Without a leader, the status can come from a node that has not heard of this member yet.
      journal.line("  the resync was not started: %s", e.getMessage());
    }
    return false;
  }

  /** Runs an action, and returns the condition that the running members have a common leader. */
  private BooleanSupplier afterwardCaughtUp(Runnable action) {
    action.run();
    return () -> {
      var status = cluster.status();
      var running = members.stream().filter(ClusterNode::isUp).map(status::get).toList();
      return running.stream().allMatch(Operator::isRunning)
          && running.stream().map(it -> it.raft().term()).distinct().count() == 1;
    };
  }

  /**
   * Ends all faults, follows the runbooks for halted and removed nodes, and blocks until the
   * cluster has recovered.
   */
  void recover() {
    journal.line("recovering");
    endFaults();
    operations.forEach(CompletableFuture::join);
    var caughtUp = repair();
    Await.until(
        "the members have recovered", Cluster.TIMEOUT, caughtUp::getAsBoolean, cluster::describe);
    for (var node : cluster.nodes()) {
      if (started.containsKey(node) && !members.contains(node)) {
        Await.until(
            node + " is removed", Cluster.TIMEOUT, () -> isRemoved(node), cluster::describe);
        node.kill();
      }
    }
    cluster.awaitAllServing();
    cluster.checkRaftInvariants();
  }

  /** Repeats a removal that the faults have interrupted. */
  private boolean isRemoved(ClusterNode node) {
    if (client.admin().status().nodes().stream().noneMatch(it -> it.name().equals(node.name()))) {
      return true;
    }
    if (!isElected() && cluster.readyLeader().equals(Optional.of(node))) {
      // The node has become the appointed primary meanwhile, which cannot be removed.
      var _ = client.replication().promote();
    }
    var _ = client.admin().forceRemoveNode(node.name());
    return false;
  }

  @Override
  public void close() {
    checks.close();
    client.close();
  }
}
