package io.quorate.server.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ModelConformanceMonitor;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.QuorumCalculator;
import io.quorate.server.replication.promotion.Promotion;
import io.quorate.server.replication.promotion.PromotionAcceptor;
import io.quorate.server.replication.promotion.PromotionCoordinator;
import io.quorate.server.replication.promotion.PromotionParticipant;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A primary-replica group that runs the production code for promotions, promises and write quorums
 * ({@link PromotionCoordinator}, {@link PromotionAcceptor}, {@link HighWatermarkGate}, {@link
 * DataDirectory}) on simulated logs, disks and connections. Every transition is reported to a
 * {@link ModelConformanceMonitor}. Only one thread runs at a time, either the caller's or a {@link
 * SimulatedCoordinator}'s, and it waits for the background work of {@link HighWatermarkGate} to
 * finish.
 */
final class SimulatedCluster implements AutoCloseable {
  /**
   * A simulated log entry: a client write, an in-sync set change, a Raft membership change, or a
   * no-op.
   */
  record SimulatedEntry(
      TermIndex position,
      @Nullable ReplicaSet replicas,
      @Nullable List<GroupSpec.Member> peers,
      String write) {
    @Override
    public String toString() {
      String writeQuorum =
          replicas == null
              ? ""
              : " quorum " + replicas.writeQuorum() + " of " + replicas.members().size();
      return (position.term() + "/" + position.index() + writeQuorum + " " + write).strip();
    }
  }

  private static final int MAX_COORDINATORS = 2;

  private final Path baseDirectory;
  private final SplittableRandom random;
  private final boolean wipes;
  private final boolean acceptsLoss;
  private final List<Node> nodes = new ArrayList<>();
  private final String firstPrimary;
  private final Set<Set<String>> partitions = new HashSet<>();
  private final List<SimulatedCoordinator> coordinators = new ArrayList<>();
  private final List<String> trace = new ArrayList<>();
  private final ModelConformanceMonitor checker;

  /** Maps the name of each acknowledged write to its log entry. */
  private final ConcurrentMap<String, SimulatedEntry> acknowledged = new ConcurrentHashMap<>();

  /** Counts how often each kind of event has occurred in the simulation. */
  final Map<String, Integer> counts = new TreeMap<>();

  private int writes;
  private int identities;
  private int requests;
  private boolean wiped;
  private boolean forced;
  private boolean conflict;

  SimulatedCluster(Path baseDirectory, SplittableRandom random) {
    this.baseDirectory = baseDirectory;
    this.random = random;
    wipes = random.nextBoolean();
    acceptsLoss = random.nextInt(3) == 0;
    int members = random.nextInt(3, 5);
    for (int i = 1; i <= members; i++) {
      nodes.add(new Node("n" + i));
    }
    Node first = nodes.getFirst();
    firstPrimary = first.id;
    GroupSpec group =
        new GroupSpec(
            UUID.randomUUID().toString(),
            1,
            nodes.stream()
                .map(node -> GroupSpec.Member.of(node.address(), node == first))
                .toList());
    ReplicaSet all = replicas(first.id, ids(), random.nextInt(2, members + 1), false, 1);
    checker = new ModelConformanceMonitor(group, all);
    for (Node node : nodes) {
      node.directory.enter(group);
      checker.onJoin(node.id, group);
      node.start();
    }
    first.log(all, null, "");
    tick();
  }

  private Set<String> ids() {
    return nodes.stream().map(node -> node.id).collect(Collectors.toSet());
  }

  private static ReplicaSet replicas(
      String primary, Set<String> members, int writeQuorum, boolean forced, long epoch) {
    String mode = writeQuorum == 1 ? "async" : writeQuorum == 2 ? "semi-sync" : "sync";
    return new ReplicaSet(
        primary, members, writeQuorum, mode, Math.max(1, writeQuorum - 1), forced, epoch);
  }

  private void logEvent(String event) {
    trace.add(event);
  }

  private void count(String event) {
    counts.merge(event, 1, Integer::sum);
  }

  @Override
  public String toString() {
    return String.join("\n", trace)
        + nodes.stream().map(node -> "\n" + node.describe()).collect(Collectors.joining());
  }

  // ---- Events ----

  /**
   * Flushes all logs and replicates over all working connections until the cluster is quiescent.
   */
  private void tick() {
    for (int round = 0; round < 3; round++) {
      for (Node from : nodes) {
        from.flush();
        for (Node to : nodes) {
          send(from, to, true);
        }
      }
    }
  }

  /** Performs one randomly chosen simulation event, such as a write, a crash or a promotion. */
  void step() {
    Node node = nodes.get(random.nextInt(nodes.size()));
    Node other = nodes.get(random.nextInt(nodes.size()));
    switch (random.nextInt(22)) {
      case 0, 1, 2, 3 -> write();
      case 4, 5 -> tick();
      case 6 -> node.flush();
      case 7, 8 -> nodes.forEach(from -> send(from, other, random.nextBoolean()));
      case 9 -> {
        if (node != other && partitions.add(Set.of(node.name, other.name))) {
          logEvent(node + " and " + other + " are partitioned");
        }
      }
      case 10 -> heal();
      case 11 -> node.crash();
      case 12, 13 -> {
        node.start();
        node.poll();
      }
      case 14 -> serving().forEach(this::configure);
      case 15 -> wipe(node);
      case 16, 17 -> {
        promote(node, other, acceptsLoss && random.nextBoolean());
        advancePromotion();
      }
      case 18 -> race(node, other);
      default -> advancePromotion();
    }
  }

  private void heal() {
    partitions.clear();
    logEvent("all partitions are healed");
  }

  private List<Node> serving() {
    return nodes.stream().filter(Node::serves).toList();
  }

  private void write() {
    for (Node node : serving()) {
      String write = "w" + ++writes;
      logEvent(node + " appends " + write);
      node.log(null, null, write);
    }
  }

  /**
   * Makes the primary append an entry that sets a random write quorum for the current Raft members.
   * Members that have left the cluster are dropped from the in-sync set, as {@code
   * InSyncSetManager} does in production.
   */
  private void configure(Node primary) {
    Set<String> before = primary.gate().replicas().map(ReplicaSet::members).orElse(Set.of());
    GroupSpec group = primary.group().orElseThrow();
    Set<String> members =
        group.peers().stream()
            .map(GroupSpec.Member::id)
            .filter(id -> before.contains(id) || ids().contains(id))
            .collect(Collectors.toSet());
    int writeQuorum = random.nextInt(1, members.size() + 1);
    logEvent(
        primary
            + " appends write quorum "
            + writeQuorum
            + (members.equals(before) ? "" : " and other members"));
    count(members.equals(before) ? "write quorum changes" : "membership changes");
    primary.log(
        replicas(primary.id, members, writeQuorum, !members.containsAll(before), group.epoch()),
        null,
        "");
  }

  /**
   * Erases the node's data, as if its disk had been replaced. Does nothing until all nodes have
   * applied the membership change that replaced the previously erased node.
   */
  private void wipe(Node node) {
    if (wipes
        && nodes.stream()
            .allMatch(member ->
                member.replicas().filter(now -> now.members().equals(ids())).isPresent())) {
      node.crash();
      logEvent(node + " is wiped");
      count("wiped nodes");
      wiped = true;
      nodes.set(nodes.indexOf(node), new Node(node.name));
    }
  }

  /**
   * Asks a primary of the given epoch (of any epoch if null) to admit the node, replacing the
   * member with the same name.
   */
  private Optional<GroupSpec> admit(Node node, @Nullable GroupSpec epoch) {
    for (Node primary : serving()) {
      GroupSpec group = primary.group().orElseThrow();
      if (isConnected(primary, node)
          && (epoch == null || epoch.epochId().equals(group.epochId()))) {
        logEvent(primary + " admits " + node);
        var others = group.peers().stream().filter(peer -> !peer.name().equals(node.name));
        primary.log(null, group.with(others.toList()).withLearner(node.address()).peers(), "");
        primary.flush();
        configure(primary);
        return primary.group();
      }
    }
    return Optional.empty();
  }

  /** Starts a promotion, which may finish immediately, later or never. */
  private void promote(Node node, Node target, boolean acceptLoss) {
    PromotionCoordinator promotionCoordinator = node.promotionCoordinator;
    if (!node.up || promotionCoordinator == null || coordinators.size() == MAX_COORDINATORS) {
      return;
    }
    logEvent(node + " promotes " + target + (acceptLoss ? ", accepting loss" : ""));
    var request =
        new Promotion(Promotion.Kind.REPLACE, target.id, acceptLoss, false, Duration.ofMinutes(1));
    Runnable work =
        () -> {
          try {
            logEvent(node + " is done: " + promotionCoordinator.promote(request).getMessage());
            count("promotions");
          } catch (RequestException e) {
            onRejected(node, e);
          }
        };
    if (!coordinators.isEmpty()) {
      count("concurrent promotions");
    }
    coordinators.add(new SimulatedCoordinator(node.id, acceptLoss, work));
  }

  /**
   * Starts promoting both nodes concurrently, and lets the two promotion coordinators take turns
   * sending a few requests each.
   */
  private void race(Node one, Node other) {
    promote(one, one, acceptsLoss && random.nextBoolean());
    promote(other, other, acceptsLoss && random.nextBoolean());
    for (int turns = random.nextInt(2, 10); turns > 0; turns--) {
      coordinators.forEach(coordinator -> coordinator.advance(random.nextInt(1, 4)));
    }
    coordinators.removeIf(SimulatedCoordinator::isFinished);
  }

  /**
   * Picks a running promotion and advances it by a few requests, runs it to completion, or stops
   * its coordinator.
   */
  private void advancePromotion() {
    if (!coordinators.isEmpty()) {
      SimulatedCoordinator coordinator = coordinators.get(random.nextInt(coordinators.size()));
      if (oneChanceIn(8)) {
        coordinator.stop();
      } else {
        coordinator.advance(oneChanceIn(4) ? Integer.MAX_VALUE : random.nextInt(1, 12));
      }
      coordinators.removeIf(SimulatedCoordinator::isFinished);
    }
  }

  private void finishPromotions() {
    coordinators.forEach(coordinator -> coordinator.advance(Integer.MAX_VALUE));
    coordinators.clear();
  }

  private void onRejected(Node node, RequestException e) {
    logEvent(node + " is rejected: " + e.error().getMessage());
    if (e.error().getMessage().contains("two diverged histories")) {
      conflict = true;
      if (!forced) {
        throw new AssertionError("histories diverged although no data loss was accepted");
      }
    }
  }

  /**
   * Stops injecting faults and runs the cluster until all nodes follow one primary or report
   * diverged logs. Then verifies that no acknowledged write was lost, unless a promotion was
   * forced. This method itself forces a promotion only if a node's data was erased.
   */
  void recover() {
    heal();
    finishPromotions();
    conflict = false;
    for (int round = 0; round < 30; round++) {
      nodes.forEach(Node::start);
      nodes.forEach(Node::poll);
      tick();
      List<Node> serving = serving();
      if (conflict) {
        count("reported conflicts");
        return;
      }
      if (serving.size() == 1
          && nodes.stream().allMatch(node -> node.log.equals(serving.getFirst().log))) {
        checkAcknowledged(serving.getFirst());
        return;
      }
      // If there is still a primary, promote it again. In production, a member does this
      // automatically when an unfinished promotion has left it unable to accept entries.
      Node target = serving.isEmpty() ? nodes.get(round % nodes.size()) : serving.getFirst();
      promote(nodes.get(random.nextInt(nodes.size())), target, wiped && round >= 8);
      finishPromotions();
    }
    throw new AssertionError("the cluster did not recover");
  }

  private void checkAcknowledged(Node primary) {
    counts.put("acknowledged writes", acknowledged.size());
    for (SimulatedEntry item : acknowledged.values()) {
      if (!forced && !primary.log.contains(item)) {
        throw new AssertionError(
            "%s was acknowledged, but primary %s does not have it".formatted(item, primary));
      }
    }
  }

  private boolean isConnected(Node one, Node other) {
    return one == other || !partitions.contains(Set.of(one.name, other.name));
  }

  /**
   * Replicates the leader's log to one member as a log appender would, subject to the checks of
   * {@link EpochFencingInterceptor}.
   */
  private void send(Node from, Node to, boolean fsynced) {
    GroupSpec targetEpoch = to.epoch;
    if (from == to
        || !from.up
        || !to.up
        || !from.isLeader
        || to.closed
        || targetEpoch == null
        || !isConnected(from, to)
        || from.group().orElseThrow().peer(to.id).isEmpty()
        || !targetEpoch.hasTerm(from.term)
        || !isFirstPrimary(targetEpoch, from)) {
      return;
    }
    int common = 0;
    while (common < Math.min(from.log.size(), to.log.size())
        && from.log.get(common).equals(to.log.get(common))) {
      common++;
    }
    to.truncate(common);
    to.log.addAll(from.log.subList(common, from.log.size()));
    to.term = from.term;
    checker.onReceive(to.id, from.id, to.end(), fsynced);
    if (fsynced) {
      to.flushed = to.log.size();
      from.match.put(to.id, (long) to.flushed);
      from.gate().onReplicationProgress();
      from.settle();
    }
    to.offer(Math.min(from.gate().lastAppliedIndex(), to.log.size()));
  }

  private boolean isFirstPrimary(GroupSpec epoch, Node node) {
    return primary(epoch).equals(node.id);
  }

  private String primary(GroupSpec epoch) {
    EpochHistory history = epoch.history();
    return history == null ? firstPrimary : history.initialSet().primary();
  }

  private CompletableFuture<PromotionStepReply> sendRequest(
      Node from, String address, PromotionStepRequest request) {
    SimulatedCoordinator coordinator =
        coordinators.stream().filter(SimulatedCoordinator::isCurrentThread).findAny().orElse(null);
    if (coordinator != null) {
      coordinator.awaitTurn();
      if (++requests % 12 == 0) {
        // Let replication advance now and then, because time passes during a promotion.
        tick();
      }
    }
    Node to =
        nodes.stream().filter(node -> node.address().grpc().equals(address)).findFirst().get();
    PromotionAcceptor acceptor = to.acceptor;
    if (!to.up || acceptor == null || !isConnected(from, to) || (to != from && oneChanceIn(40))) {
      return CompletableFuture.failedFuture(RequestException.unavailable("no response"));
    }
    PromotionStepReply reply = acceptor.handle(request);
    to.reportPromise();
    if (request.hasSeal() && !reply.hasError()) {
      logEvent(to + " is sealed by " + from + " for epoch " + reply.getPromised().getEpoch());
    }
    if (to != from && oneChanceIn(40)) {
      logEvent("the response from " + to + " is lost");
      return CompletableFuture.failedFuture(RequestException.unavailable("the response was lost"));
    }
    if (request.hasSeal() && !reply.hasError()) {
      var ballot = request.getSeal().getBallot();
      checker.onSealResponse(
          to.id,
          new Ballot(ballot.getEpoch(), ballot.getId()),
          new TermIndex(reply.getLastTerm(), reply.getLastIndex()),
          Objects.requireNonNull(coordinator).acceptsLoss);
    }
    // Hide concurrent promotions from the coordinators, because safety must not depend on one
    // coordinator backing off when it notices another.
    return CompletableFuture.completedFuture(reply.toBuilder().clearPromoting().build());
  }

  private boolean oneChanceIn(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  @Override
  public void close() {
    nodes.forEach(Node::halt);
  }

  /** A simulated member that takes part in promotions the way {@link RatisGroup} does. */
  final class Node implements PromotionParticipant {
    final String name;
    final String id;
    private final Path nodeDirectory = baseDirectory.resolve(Integer.toString(++identities));
    private DataDirectory directory;
    private @Nullable PromotionAcceptor acceptor;
    private @Nullable PromotionCoordinator promotionCoordinator;
    private boolean up;

    /** The epoch that this node is in, or null if its Raft group is not open. */
    private @Nullable GroupSpec epoch;

    /** The epoch in which this node last wrote to its log. */
    private @Nullable GroupSpec lastLoggedEpoch;

    private boolean closed;
    private boolean localAppendsBlocked;
    private boolean isLeader;
    private long term;
    private final List<SimulatedEntry> log = new ArrayList<>();
    private int flushed;
    private int offered;
    private @Nullable HighWatermarkGate gate;
    private final ConcurrentSkipListMap<Long, SimulatedEntry> applied =
        new ConcurrentSkipListMap<>();
    private final Map<String, Long> match = new ConcurrentHashMap<>();

    Node(String name) {
      this.name = name;
      this.directory = DataDirectory.open(nodeDirectory, "played", name);
      this.id = directory.nodeId();
    }

    PeerAddress address() {
      return new PeerAddress(id, name, name + ":1", name + ":2", name + ":3");
    }

    @Override
    public String toString() {
      return name;
    }

    private String describe() {
      return "%s{up %s, epoch %s, closed %s, leads %s, term %d, applied %d, log %s}"
          .formatted(
              name,
              up,
              epoch == null ? "-" : epoch.epoch(),
              closed,
              isLeader,
              term,
              applied.isEmpty() ? 0 : applied.lastKey(),
              log.stream().map(SimulatedEntry::toString).toList());
    }

    private HighWatermarkGate gate() {
      return Objects.requireNonNull(gate);
    }

    private void settle() {
      while (!gate().isSettled()) {
        LockSupport.parkNanos(20_000);
      }
      checker.onApply(id, applied());
      ReplicaSet now = isLeader ? gate().replicas().orElse(null) : null;
      log.stream()
          .filter(item -> now != null && now.equals(item.replicas) && now.epoch() == epochNumber())
          .findFirst()
          .ifPresent(item -> checker.onConfigurationUsed(id, item.position));
    }

    private long epochNumber() {
      return Objects.requireNonNull(epoch).epoch();
    }

    private void reportPromise() {
      checker.onPromise(id, directory.promisedBallot().orElseThrow());
    }

    private boolean serves() {
      return up
          && epoch != null
          && isLeader
          && !closed
          && !localAppendsBlocked
          && !gate().isStartingEpoch();
    }

    // ---- Lifecycle ----

    void start() {
      if (up) {
        return;
      }
      logEvent(name + " starts");
      if (directory == null) {
        directory = DataDirectory.open(nodeDirectory, "played", name);
      }
      if (directory.enteredGroup().isEmpty()) {
        GroupSpec group = admit(this, null).orElse(null);
        if (group == null) {
          return;
        }
        directory.enter(group);
        checker.onJoin(id, group);
      }
      reportPromise();
      PromotionAcceptor newAcceptor = new PromotionAcceptor(name, directory, this);
      acceptor = newAcceptor;
      // Give the promotion coordinator an ID that differs from its node's, so that it contacts
      // that node through the simulated network instead of on a separate thread.
      promotionCoordinator =
          new PromotionCoordinator(
              newAcceptor,
              new PeerAddress("driver", name, "", "", ""),
              (address, request, _) -> sendRequest(this, address, request),
              this::listedIn);
      up = true;
      poll();
      // A new member starts by copying the entire log from the leader.
      if (log.isEmpty()) {
        nodes.forEach(from -> send(from, this, true));
      }
    }

    private GroupSpec listedIn(GroupSpec next) {
      return next.peer(id).isPresent()
          ? next
          : admit(this, next).orElseThrow(() -> RequestException.unavailable("not admitted"));
    }

    /**
     * Runs the periodic check in which a node asks whether a new primary has been promoted that it
     * should follow.
     */
    void poll() {
      if (!up) {
        return;
      }
      try {
        if (!Objects.requireNonNull(promotionCoordinator).followLatest()) {
          Objects.requireNonNull(acceptor).open();
        }
      } catch (RequestException refusal) {
        onRejected(this, refusal);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      reportPromise();
    }

    /**
     * Crashes the node. Entries that were not fsynced are lost, and the state machine reverts to an
     * earlier index.
     */
    void crash() {
      if (up) {
        logEvent(name + " crashes");
        halt();
        log.subList(flushed, log.size()).clear();
        checker.onCrash(id, end());
      }
    }

    // The directory field is null only until the next start, so the suppression is safe.
    @SuppressWarnings("NullAway")
    private void halt() {
      coordinators.stream()
          .filter(coordinator -> coordinator.node.equals(id))
          .forEach(SimulatedCoordinator::stop);
      coordinators.removeIf(SimulatedCoordinator::isFinished);
      up = false;
      leave();
      if (directory != null) {
        directory.close();
        directory = null;
      }
    }

    // ---- Log ----

    private void log(
        @Nullable ReplicaSet replicas, @Nullable List<GroupSpec.Member> peers, String write) {
      log.add(new SimulatedEntry(new TermIndex(term, log.size() + 1), replicas, peers, write));
      checker.onAppend(id, end(), replicas);
    }

    private void flush() {
      if (up && epoch != null) {
        flushed = log.size();
        if (isLeader) {
          checker.onFsync(id);
          offer(flushed);
        }
      }
    }

    private void offer(long upTo) {
      while (offered < upTo) {
        SimulatedEntry item = log.get(offered++);
        gate().offer(new TermIndex(0, offered), false, item.replicas, () -> apply(item));
      }
      settle();
    }

    private void apply(SimulatedEntry item) {
      applied.put(item.position.index(), item);
      if (isLeader && !item.write.isEmpty()) {
        acknowledged.put(item.write, item);
      }
    }

    private void truncate(int length) {
      if (length < log.size()) {
        if (!applied.isEmpty() && applied.lastKey() > length) {
          throw new AssertionError(name + " has applied an entry that the cluster rolled back");
        }
        log.subList(length, log.size()).clear();
        flushed = Math.min(flushed, length);
        offered = Math.min(offered, length);
      }
    }

    private TermIndex end() {
      return log.isEmpty() ? TermIndex.NONE : log.getLast().position;
    }

    private TermIndex applied() {
      return applied.isEmpty() ? TermIndex.NONE : applied.lastEntry().getValue().position;
    }

    private Optional<ReplicaSet> replicas() {
      return applied.descendingMap().values().stream()
          .map(SimulatedEntry::replicas)
          .filter(Objects::nonNull)
          .findFirst();
    }

    private void becomeLeader() {
      isLeader = true;
      term++;
      match.clear();
      log(null, null, "");
      if (gate().isStartingEpoch()) {
        // A leader is ready once its first entry and all earlier ones have been passed to the
        // HighWatermarkGate, which decides when they may be applied.
        flush();
      }
      if (gate().needsEpochStartEntry()) {
        log(Objects.requireNonNull(Objects.requireNonNull(epoch).history()).initialSet(), null, "");
      }
    }

    // ---- PromotionParticipant ----

    @Override
    public Optional<GroupSpec> group() {
      return Optional.ofNullable(epoch).map(this::withPeers);
    }

    /**
     * Returns the group with its Raft membership, which is defined by the last membership entry of
     * the epoch.
     */
    private GroupSpec withPeers(GroupSpec group) {
      return log.reversed().stream()
          .filter(item -> group.hasTerm(item.position.term()))
          .map(SimulatedEntry::peers)
          .filter(Objects::nonNull)
          .findFirst()
          .map(group::with)
          .orElse(group);
    }

    @Override
    public Optional<GroupSpec> storedGroup() {
      return directory.enteredGroup().map(this::withPeers);
    }

    @Override
    public Optional<ParticipantState> participantState() {
      GroupSpec group = group().or(this::storedGroup).orElseThrow();
      List<ReplicaSet> sets = new ArrayList<>();
      (gate == null ? replicas() : gate.replicas()).ifPresent(sets::add);
      log.stream()
          .skip(Math.max(0, applied().index()))
          .map(SimulatedEntry::replicas)
          .filter(Objects::nonNull)
          .forEach(sets::add);
      return Optional.of(
          new ParticipantState(
              group,
              end(),
              applied(),
              QuorumCalculator.inDoubt(
                  group, end(), applied(), sets, List.of(Set.of(primary(group)))),
              serves(),
              "",
              Set.of()));
    }

    @Override
    public void entriesAfter(long index, Consumer<io.quorate.command.Entry> consumer) {
      throw new UnsupportedOperationException("promotions do not read log entries");
    }

    @Override
    public void yieldTo(String replica, Duration timeout) {
      localAppendsBlocked = isLeader;
      tick();
    }

    @Override
    public void seal() {
      if (epoch != null) {
        closed = true;
        flush();
      }
    }

    @Override
    public boolean canContinueIn(GroupSpec next) {
      EpochHistory history = next.history();
      if (epoch == null || history == null || !closed) {
        return false;
      }
      TermIndex reached = isLeader || history.initialSet().forced() ? end() : applied();
      return isFirstPrimary(next, this)
          || (gate().isIdle()
              && (!isLeader || applied().index() >= end().index())
              && history
                  .forkPoint(epoch)
                  .filter(split -> reached.compareTo(split) <= 0)
                  .isPresent());
    }

    @Override
    public void leave() {
      if (epoch != null) {
        lastLoggedEpoch = epoch;
        epoch = null;
        isLeader = false;
        closed = false;
        localAppendsBlocked = false;
        gate().close();
        gate = null;
        // The state on disk may lag behind the state in memory.
        long kept = applied.isEmpty() ? 0 : random.nextLong(applied.lastKey() + 1);
        applied.tailMap(kept, false).clear();
        offered = (int) kept;
      }
    }

    @Override
    public boolean hasLeader() {
      // Never report a lost leader, because the random events already simulate timeouts.
      return true;
    }

    @Override
    public void stopCopying() {}

    @Override
    public void enter(GroupSpec next) {
      GroupSpec now = epoch;
      EpochHistory history = next.history();
      if (now != null && now.epochId().equals(next.epochId())) {
        return;
      }
      boolean firstInEpoch = isFirstPrimary(next, this);
      logEvent(name + (firstInEpoch ? " leads epoch " : " enters epoch ") + next.epoch());
      if (firstInEpoch && history != null && history.initialSet().forced() && !forced) {
        count("runs with accepted loss");
        forced = true;
      }
      reportPromise();
      checker.onEnter(id, next);
      if (now != null) {
        gate().enterEpoch(Objects.requireNonNull(history));
      } else {
        if (history != null && lastLoggedEpoch != null && !firstInEpoch) {
          if (!lastLoggedEpoch.epochId().equals(next.epochId())) {
            TermIndex split = history.forkPoint(lastLoggedEpoch).orElseThrow();
            int common =
                (int) log.stream().filter(item -> item.position.compareTo(split) <= 0).count();
            if (forced) {
              // A real member would replace its state with a full copy from another member, so
              // forget the applied entries that are rolled back.
              applied.tailMap((long) common, false).clear();
            }
            truncate(common);
            checker.onTruncate(id, end());
          }
        }
        gate =
            new HighWatermarkGate(
                id,
                history,
                index ->
                    match.entrySet().stream()
                        .filter(progress -> progress.getValue() >= index)
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet()),
                () -> {},
                () -> {});
        gate().opened(offered, replicas());
      }
      epoch = next;
      closed = false;
      localAppendsBlocked = false;
      isLeader = false;
      if (firstInEpoch) {
        term = Math.max(term, next.termBefore());
        becomeLeader();
      }
    }
  }
}
