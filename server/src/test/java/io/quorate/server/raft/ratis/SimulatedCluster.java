package io.quorate.server.raft.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ModelChecker;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Quorums;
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
 * A group with one primary whose take-overs, promises and rules are the server's own ({@link
 * PromotionCoordinator}, {@link PromotionAcceptor}, {@link HighWatermarkGate}, {@link
 * DataDirectory}) and whose logs, disks and links are played. {@link ModelChecker} is told of each
 * transition. One thread runs at a time: the caller's or that of a {@link SimulatedCoordinator},
 * which also waits for what {@link HighWatermarkGate} does.
 */
final class SimulatedCluster implements AutoCloseable {
  /**
   * An entry of a log: a client's write, or who counts, or to whom Raft sends, or none of these.
   */
  record Item(
      TermIndex at,
      @Nullable ReplicaSet replicas,
      @Nullable List<GroupSpec.Member> peers,
      String write) {
    @Override
    public String toString() {
      String rule =
          replicas == null ? "" : " rule " + replicas.rule() + " of " + replicas.members().size();
      return (at.term() + "/" + at.index() + rule + " " + write).strip();
    }
  }

  private static final int DRIVERS = 2;

  private final Path folder;
  private final SplittableRandom random;
  private final boolean wipes;
  private final boolean acceptsLoss;
  private final List<Node> nodes = new ArrayList<>();
  private final String firstPrimary;
  private final Set<Set<String>> cut = new HashSet<>();
  private final List<SimulatedCoordinator> drivers = new ArrayList<>();
  private final List<String> story = new ArrayList<>();
  private final ModelChecker referee;

  /** Write → the entry that its client was told of. */
  private final ConcurrentMap<String, Item> acknowledged = new ConcurrentHashMap<>();

  /** What has happened → how often. */
  final Map<String, Integer> counts = new TreeMap<>();

  private int writes;
  private int identities;
  private int questions;
  private boolean wiped;
  private boolean forced;
  private boolean conflict;

  SimulatedCluster(Path folder, SplittableRandom random) {
    this.folder = folder;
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
    referee = new ModelChecker(group, all);
    for (Node node : nodes) {
      node.directory.enter(group);
      referee.joins(node.id, group);
      node.start();
    }
    first.log(all, null, "");
    tick();
  }

  private Set<String> ids() {
    return nodes.stream().map(node -> node.id).collect(Collectors.toSet());
  }

  private static ReplicaSet replicas(
      String primary, Set<String> members, int rule, boolean forced, long epoch) {
    String mode = rule == 1 ? "async" : rule == 2 ? "semi-sync" : "sync";
    return new ReplicaSet(primary, members, rule, mode, Math.max(1, rule - 1), forced, epoch);
  }

  private void tell(String event) {
    story.add(event);
  }

  private void count(String event) {
    counts.merge(event, 1, Integer::sum);
  }

  @Override
  public String toString() {
    return String.join("\n", story)
        + nodes.stream().map(node -> "\n" + node.describe()).collect(Collectors.joining());
  }

  // ---- what happens ----

  /** Entries go their ways, wherever there is one, until nothing is left to do. */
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

  /** Something happens. */
  void step() {
    Node node = nodes.get(random.nextInt(nodes.size()));
    Node other = nodes.get(random.nextInt(nodes.size()));
    switch (random.nextInt(22)) {
      case 0, 1, 2, 3 -> write();
      case 4, 5 -> tick();
      case 6 -> node.flush();
      case 7, 8 -> nodes.forEach(from -> send(from, other, random.nextBoolean()));
      case 9 -> {
        if (node != other && cut.add(Set.of(node.name, other.name))) {
          tell(node + " and " + other + " are cut off");
        }
      }
      case 10 -> heal();
      case 11 -> node.crash();
      case 12, 13 -> {
        node.start();
        node.lookAround();
      }
      case 14 -> serving().forEach(this::configure);
      case 15 -> wipe(node);
      case 16, 17 -> {
        promote(node, other, acceptsLoss && random.nextBoolean());
        drive();
      }
      case 18 -> race(node, other);
      default -> drive();
    }
  }

  private void heal() {
    cut.clear();
    tell("all links work");
  }

  private List<Node> serving() {
    return nodes.stream().filter(Node::serves).toList();
  }

  private void write() {
    for (Node node : serving()) {
      String write = "w" + ++writes;
      tell(node + " logs " + write);
      node.log(null, null, write);
    }
  }

  /** Any rule, for the members that Raft has. Who has left is given up, as by InSyncSetManager. */
  private void configure(Node primary) {
    Set<String> before = primary.held().replicas().map(ReplicaSet::members).orElse(Set.of());
    GroupSpec group = primary.group().orElseThrow();
    Set<String> members =
        group.peers().stream()
            .map(GroupSpec.Member::id)
            .filter(id -> before.contains(id) || ids().contains(id))
            .collect(Collectors.toSet());
    int rule = random.nextInt(1, members.size() + 1);
    tell(primary + " logs rule " + rule + (members.equals(before) ? "" : " and other members"));
    count(members.equals(before) ? "changes of the rule" : "changes of members");
    primary.log(
        replicas(primary.id, members, rule, !members.containsAll(before), group.epoch()), null, "");
  }

  /** One at a time: the next one when all have learnt that the last one has been replaced. */
  private void wipe(Node node) {
    if (wipes
        && nodes.stream()
            .allMatch(
                each -> each.replicas().filter(now -> now.members().equals(ids())).isPresent())) {
      node.crash();
      tell(node + " is wiped");
      count("wiped nodes");
      wiped = true;
      nodes.set(nodes.indexOf(node), new Node(node.name));
    }
  }

  /** A primary of that epoch, or of any, takes the node in the place of the one of its name. */
  private Optional<GroupSpec> admit(Node node, @Nullable GroupSpec epoch) {
    for (Node primary : serving()) {
      GroupSpec group = primary.group().orElseThrow();
      if (isLinked(primary, node) && (epoch == null || epoch.epochId().equals(group.epochId()))) {
        tell(primary + " admits " + node);
        var others = group.peers().stream().filter(peer -> !peer.name().equals(node.name));
        primary.log(null, group.with(others.toList()).withLearner(node.address()).peers(), "");
        primary.flush();
        configure(primary);
        return primary.group();
      }
    }
    return Optional.empty();
  }

  /** Begins a take-over, which may come to its end now, later or never. */
  private void promote(Node node, Node target, boolean acceptLoss) {
    PromotionCoordinator takeOver = node.takeOver;
    if (!node.up || takeOver == null || drivers.size() == DRIVERS) {
      return;
    }
    tell(node + " promotes " + target + (acceptLoss ? ", accepting loss" : ""));
    var request = PromotionRequest.newBuilder().setNode(target.id).setAcceptLoss(acceptLoss);
    Runnable work =
        () -> {
          try {
            tell(node + " is done: " + takeOver.promote(request.build()).getMessage());
            count("promotions");
          } catch (RequestException refusal) {
            refused(node, refusal);
          }
        };
    if (!drivers.isEmpty()) {
      count("take-overs beside another one");
    }
    drivers.add(new SimulatedCoordinator(node.id, acceptLoss, work));
  }

  /** Both want to be the primary, and ask in short turns. */
  private void race(Node one, Node other) {
    promote(one, one, acceptsLoss && random.nextBoolean());
    promote(other, other, acceptsLoss && random.nextBoolean());
    for (int turns = random.nextInt(2, 10); turns > 0; turns--) {
      drivers.forEach(driver -> driver.ask(random.nextInt(1, 4)));
    }
    drivers.removeIf(SimulatedCoordinator::isOver);
  }

  /** A take-over goes on for some questions, or to its end, or its driver stops. */
  private void drive() {
    if (!drivers.isEmpty()) {
      SimulatedCoordinator driver = drivers.get(random.nextInt(drivers.size()));
      if (isLucky(8)) {
        driver.stop();
      } else {
        driver.ask(isLucky(4) ? Integer.MAX_VALUE : random.nextInt(1, 12));
      }
      drivers.removeIf(SimulatedCoordinator::isOver);
    }
  }

  private void finishDrivers() {
    drivers.forEach(driver -> driver.ask(Integer.MAX_VALUE));
    drivers.clear();
  }

  private void refused(Node node, RequestException refusal) {
    tell(node + " is refused: " + refusal.error().getMessage());
    if (refusal.error().getMessage().contains("two histories")) {
      conflict = true;
      if (!forced) {
        throw new AssertionError("a conflict, and nobody has accepted a loss");
      }
    }
  }

  /**
   * All is well from now on: somebody leads and all follow, or two histories are named. All that
   * was acknowledged is there, unless a loss was accepted; only a wiped node may call for that.
   */
  void recover() {
    heal();
    finishDrivers();
    conflict = false;
    for (int round = 0; round < 30; round++) {
      nodes.forEach(Node::start);
      nodes.forEach(Node::lookAround);
      tick();
      List<Node> serving = serving();
      if (conflict) {
        count("named conflicts");
        return;
      }
      if (serving.size() == 1
          && nodes.stream().allMatch(node -> node.log.equals(serving.getFirst().log))) {
        checkAcknowledged(serving.getFirst());
        return;
      }
      // As a member does by itself that was left sealed: who leads stays.
      Node target = serving.isEmpty() ? nodes.get(round % nodes.size()) : serving.getFirst();
      promote(nodes.get(random.nextInt(nodes.size())), target, wiped && round >= 8);
      finishDrivers();
    }
    throw new AssertionError("no way out");
  }

  private void checkAcknowledged(Node primary) {
    counts.put("acknowledged writes", acknowledged.size());
    for (Item item : acknowledged.values()) {
      if (!forced && !primary.log.contains(item)) {
        throw new AssertionError(
            "%s was acknowledged, and %s leads without it".formatted(item, primary));
      }
    }
  }

  private boolean isLinked(Node one, Node other) {
    return one == other || !cut.contains(Set.of(one.name, other.name));
  }

  /** What a leader's appender does, past {@link EpochGate}. */
  private void send(Node from, Node to, boolean fsynced) {
    GroupSpec theirs = to.epoch;
    if (from == to
        || !from.up
        || !to.up
        || !from.leads
        || to.closed
        || theirs == null
        || !isLinked(from, to)
        || from.group().orElseThrow().peer(to.id).isEmpty()
        || !theirs.hasTerm(from.term)
        || !isFounder(theirs, from)) {
      return;
    }
    int common = 0;
    while (common < Math.min(from.log.size(), to.log.size())
        && from.log.get(common).equals(to.log.get(common))) {
      common++;
    }
    to.cut(common);
    to.log.addAll(from.log.subList(common, from.log.size()));
    to.term = from.term;
    referee.receives(to.id, from.id, to.end(), fsynced);
    if (fsynced) {
      to.flushed = to.log.size();
      from.match.put(to.id, (long) to.flushed);
      from.held().advanced();
      from.settle();
    }
    to.offer(Math.min(from.held().last(), to.log.size()));
  }

  private boolean isFounder(GroupSpec epoch, Node node) {
    return primary(epoch).equals(node.id);
  }

  private String primary(GroupSpec epoch) {
    EpochHistory lineage = epoch.lineage();
    return lineage == null ? firstPrimary : lineage.founding().primary();
  }

  private CompletableFuture<TakeOverReply> ask(Node from, String address, TakeOverRequest request) {
    SimulatedCoordinator driver =
        drivers.stream().filter(SimulatedCoordinator::runs).findAny().orElse(null);
    if (driver != null) {
      driver.awaitTurn();
      if (++questions % 12 == 0) {
        tick(); // time passes while a take-over waits
      }
    }
    Node to =
        nodes.stream().filter(node -> node.address().grpc().equals(address)).findFirst().get();
    PromotionAcceptor seat = to.seat;
    if (!to.up || seat == null || !isLinked(from, to) || (to != from && isLucky(40))) {
      return CompletableFuture.failedFuture(RequestException.unavailable("no answer"));
    }
    TakeOverReply reply = seat.answer(request);
    to.showPromise();
    if (request.hasSeal() && !reply.hasError()) {
      tell(to + " is sealed by " + from + " for epoch " + reply.getPromised().getEpoch());
    }
    if (to != from && isLucky(40)) {
      tell("the answer of " + to + " is lost");
      return CompletableFuture.failedFuture(RequestException.unavailable("the answer is lost"));
    }
    if (request.hasSeal() && !reply.hasError()) {
      var ballot = request.getSeal().getBallot();
      referee.answersSeal(
          to.id,
          new Ballot(ballot.getEpoch(), ballot.getId()),
          new TermIndex(reply.getLastTerm(), reply.getLastIndex()),
          Objects.requireNonNull(driver).acceptsLoss);
    }
    // Drivers do not give way to each other here: safety must not rest on that.
    return CompletableFuture.completedFuture(reply.toBuilder().clearPromoting().build());
  }

  private boolean isLucky(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  @Override
  public void close() {
    nodes.forEach(Node::halt);
  }

  /** A member, and its part in the group as {@link RatisGroup} plays it. */
  final class Node implements PromotionParticipant {
    final String name;
    final String id;
    private final Path own = folder.resolve(Integer.toString(++identities));
    private DataDirectory directory;
    private @Nullable PromotionAcceptor seat;
    private @Nullable PromotionCoordinator takeOver;
    private boolean up;

    /** Null = the group is not open. */
    private @Nullable GroupSpec epoch;

    /** In which the log was last written. */
    private @Nullable GroupSpec logged;

    private boolean closed;
    private boolean silent;
    private boolean leads;
    private long term;
    private final List<Item> log = new ArrayList<>();
    private int flushed;
    private int offered;
    private @Nullable HighWatermarkGate held;
    private final ConcurrentSkipListMap<Long, Item> applied = new ConcurrentSkipListMap<>();
    private final Map<String, Long> match = new ConcurrentHashMap<>();

    Node(String name) {
      this.name = name;
      this.directory = DataDirectory.open(own, "played", name);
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
              leads,
              term,
              applied.isEmpty() ? 0 : applied.lastKey(),
              log.stream().map(Item::toString).toList());
    }

    private HighWatermarkGate held() {
      return Objects.requireNonNull(held);
    }

    private void settle() {
      while (!held().isSettled()) {
        LockSupport.parkNanos(20_000);
      }
      referee.applies(id, applied());
      ReplicaSet now = leads ? held().replicas().orElse(null) : null;
      log.stream()
          .filter(item -> now != null && now.equals(item.replicas) && now.epoch() == epochNumber())
          .findFirst()
          .ifPresent(item -> referee.countsOn(id, item.at));
    }

    private long epochNumber() {
      return Objects.requireNonNull(epoch).epoch();
    }

    private void showPromise() {
      referee.promises(id, directory.promised().orElseThrow());
    }

    private boolean serves() {
      return up && epoch != null && leads && !closed && !silent && !held().isFounding();
    }

    // ---- its life ----

    void start() {
      if (up) {
        return;
      }
      tell(name + " starts");
      if (directory == null) {
        directory = DataDirectory.open(own, "played", name);
      }
      if (directory.formed().isEmpty()) {
        GroupSpec group = admit(this, null).orElse(null);
        if (group == null) {
          return;
        }
        directory.enter(group);
        referee.joins(id, group);
      }
      showPromise();
      PromotionAcceptor mine = new PromotionAcceptor(name, directory, this);
      seat = mine;
      // Under another id it asks itself as it asks the others, and not in a thread of its own.
      takeOver =
          new PromotionCoordinator(
              mine,
              new PeerAddress("driver", name, "", "", ""),
              (address, request, _) -> ask(this, address, request),
              this::listedIn);
      up = true;
      lookAround();
      if (log.isEmpty()) { // it joins with a copy
        nodes.forEach(from -> send(from, this, true));
      }
    }

    private GroupSpec listedIn(GroupSpec next) {
      return next.peer(id).isPresent()
          ? next
          : admit(this, next).orElseThrow(() -> RequestException.unavailable("not admitted"));
    }

    /** What every node does now and then. */
    void lookAround() {
      if (!up) {
        return;
      }
      try {
        if (!Objects.requireNonNull(takeOver).followLatest()) {
          Objects.requireNonNull(seat).open();
        }
      } catch (RequestException refusal) {
        refused(this, refusal);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      showPromise();
    }

    /** What was not fsynced is gone, and the state is older than it was. */
    void crash() {
      if (up) {
        tell(name + " crashes");
        halt();
        log.subList(flushed, log.size()).clear();
        referee.crashes(id, end());
      }
    }

    @SuppressWarnings("NullAway") // until the next start
    private void halt() {
      drivers.stream().filter(driver -> driver.node.equals(id)).forEach(SimulatedCoordinator::stop);
      drivers.removeIf(SimulatedCoordinator::isOver);
      up = false;
      leave();
      if (directory != null) {
        directory.close();
        directory = null;
      }
    }

    // ---- its log ----

    private void log(
        @Nullable ReplicaSet replicas, @Nullable List<GroupSpec.Member> peers, String write) {
      log.add(new Item(new TermIndex(term, log.size() + 1), replicas, peers, write));
      referee.appends(id, end(), replicas);
    }

    private void flush() {
      if (up && epoch != null) {
        flushed = log.size();
        if (leads) {
          referee.fsyncs(id);
          offer(flushed);
        }
      }
    }

    private void offer(long upTo) {
      while (offered < upTo) {
        Item item = log.get(offered++);
        held().offer(offered, item.replicas, () -> apply(item));
      }
      settle();
    }

    private void apply(Item item) {
      applied.put(item.at.index(), item);
      if (leads && !item.write.isEmpty()) {
        acknowledged.put(item.write, item);
      }
    }

    private void cut(int length) {
      if (length < log.size()) {
        if (!applied.isEmpty() && applied.lastKey() > length) {
          throw new AssertionError(name + " has applied what the cluster goes on without");
        }
        log.subList(length, log.size()).clear();
        flushed = Math.min(flushed, length);
        offered = Math.min(offered, length);
      }
    }

    private TermIndex end() {
      return log.isEmpty() ? TermIndex.NONE : log.getLast().at;
    }

    private TermIndex applied() {
      return applied.isEmpty() ? TermIndex.NONE : applied.lastEntry().getValue().at;
    }

    private Optional<ReplicaSet> replicas() {
      return applied.descendingMap().values().stream()
          .map(Item::replicas)
          .filter(Objects::nonNull)
          .findFirst();
    }

    private void reign() {
      leads = true;
      term++;
      match.clear();
      log(null, null, "");
      if (held().isFounding()) {
        flush(); // a leader is ready once its first entry, and all before it, were offered
      }
      if (held().lacksFounding()) {
        log(Objects.requireNonNull(Objects.requireNonNull(epoch).lineage()).founding(), null, "");
      }
    }

    // ---- as a take-over sees it ----

    @Override
    public Optional<GroupSpec> group() {
      return Optional.ofNullable(epoch).map(this::withPeers);
    }

    /** As Raft has them: by the last entry of the epoch that names them. */
    private GroupSpec withPeers(GroupSpec group) {
      return log.reversed().stream()
          .filter(item -> group.hasTerm(item.at.term()))
          .map(Item::peers)
          .filter(Objects::nonNull)
          .findFirst()
          .map(group::with)
          .orElse(group);
    }

    @Override
    public Optional<GroupSpec> remembered() {
      return directory.formed().map(this::withPeers);
    }

    @Override
    public Optional<Standing> standing() {
      GroupSpec group = group().or(this::remembered).orElseThrow();
      List<ReplicaSet> sets = new ArrayList<>();
      (held == null ? replicas() : held.replicas()).ifPresent(sets::add);
      log.stream()
          .skip(Math.max(0, applied().index()))
          .map(Item::replicas)
          .filter(Objects::nonNull)
          .forEach(sets::add);
      return Optional.of(
          new Standing(
              group,
              end(),
              applied(),
              Quorums.inDoubt(group, end(), applied(), sets, List.of(Set.of(primary(group)))),
              serves(),
              "",
              Set.of(),
              io.quorate.command.Entry.VERSION));
    }

    @Override
    public void entriesAfter(long index, Consumer<io.quorate.command.Entry> taker) {
      throw new UnsupportedOperationException("no take-over asks for them");
    }

    @Override
    public void yieldTo(String replica, Duration limit) {
      silent = leads;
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
    public boolean canGoOn(GroupSpec next) {
      EpochHistory lineage = next.lineage();
      if (epoch == null || lineage == null || !closed) {
        return false;
      }
      TermIndex reached = leads || lineage.founding().forced() ? end() : applied();
      return isFounder(next, this)
          || (held().isIdle()
              && (!leads || applied().index() >= end().index())
              && lineage.split(epoch).filter(split -> reached.compareTo(split) <= 0).isPresent());
    }

    @Override
    public void leave() {
      if (epoch != null) {
        logged = epoch;
        epoch = null;
        leads = false;
        closed = false;
        silent = false;
        held().close();
        held = null;
        // The state on the disk is older than the one in memory.
        long kept = applied.isEmpty() ? 0 : random.nextLong(applied.lastKey() + 1);
        applied.tailMap(kept, false).clear();
        offered = (int) kept;
      }
    }

    @Override
    public boolean hasLeader() {
      return true; // whoever waits too long is played by the steps
    }

    @Override
    public void stopCopying() {}

    @Override
    public void enter(GroupSpec next) {
      GroupSpec now = epoch;
      EpochHistory lineage = next.lineage();
      if (now != null && now.epochId().equals(next.epochId())) {
        return;
      }
      boolean founds = isFounder(next, this);
      tell(name + (founds ? " leads epoch " : " enters epoch ") + next.epoch());
      if (founds && lineage != null && lineage.founding().forced() && !forced) {
        count("runs with accepted loss");
        forced = true;
      }
      showPromise();
      referee.enters(id, next);
      if (now != null) {
        held().begin(Objects.requireNonNull(lineage));
      } else {
        if (lineage != null && logged != null && !founds) {
          if (!logged.epochId().equals(next.epochId())) {
            TermIndex split = lineage.split(logged).orElseThrow();
            int common = (int) log.stream().filter(item -> item.at.compareTo(split) <= 0).count();
            if (forced) {
              applied.tailMap((long) common, false).clear(); // it copies another member's state
            }
            cut(common);
            referee.cuts(id, end());
          }
        }
        held =
            new HighWatermarkGate(
                id,
                lineage,
                index ->
                    match.entrySet().stream()
                        .filter(has -> has.getValue() >= index)
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet()),
                () -> {},
                () -> {});
        held().opened(offered, replicas());
      }
      epoch = next;
      closed = false;
      silent = false;
      leads = false;
      if (founds) {
        term = Math.max(term, next.termBefore());
        reign();
      }
    }
  }
}
