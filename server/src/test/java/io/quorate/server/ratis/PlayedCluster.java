package io.quorate.server.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.consensus.GroupSpec;
import io.quorate.server.consensus.Holding;
import io.quorate.server.consensus.Lineage;
import io.quorate.server.consensus.PeerAddress;
import io.quorate.server.takeover.Place;
import io.quorate.server.takeover.Seat;
import io.quorate.server.takeover.TakeOver;
import io.quorate.server.topology.identity.DataDirectory;
import java.io.IOException;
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
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A group with one primary whose take-overs, promises and rules are the server's own ({@link
 * TakeOver}, {@link Seat}, {@link HeldEntries}, {@link DataDirectory}) and whose logs, disks and
 * links are played. Steps are taken by one thread; only a node that asks itself does so in another,
 * so all that both touch is under this object's lock.
 */
final class PlayedCluster implements AutoCloseable {
  /** An entry of a log: a client's write, or who belongs to the group, or neither. */
  record Item(TermIndex at, @Nullable ReplicaSet replicas, String write) {}

  /** Whoever drives a take-over ends here. */
  @SuppressWarnings("serial")
  static final class Stopped extends RuntimeException {}

  final List<Node> nodes = new ArrayList<>();
  private final SplittableRandom random;
  private final Set<Set<Node>> cut = new HashSet<>();
  private final List<String> story = new ArrayList<>();

  /** Write → the entry that its client was told of. */
  final ConcurrentMap<String, Item> acknowledged = new ConcurrentHashMap<>();

  private int writes;

  /** Take-overs that came to their end. */
  int promotions;

  /** Questions of a take-over until its driver stops; negative = it does not. */
  private int patience = -1;

  private int questions;
  private @Nullable Thread driver;

  PlayedCluster(Path folder, int members, int rule, SplittableRandom random) {
    this.random = random;
    for (int i = 1; i <= members; i++) {
      nodes.add(new Node("n" + i, folder.resolve("n" + i)));
    }
    Node first = nodes.getFirst();
    GroupSpec group =
        new GroupSpec(
            UUID.randomUUID().toString(),
            1,
            nodes.stream()
                .map(node -> GroupSpec.Member.of(node.address(), node == first))
                .toList());
    for (Node node : nodes) {
      node.directory.enter(group);
      node.start();
    }
    first.log(replicas(first, rule), "");
    tick();
  }

  private ReplicaSet replicas(Node primary, int rule) {
    return new ReplicaSet(
        primary.id,
        nodes.stream().map(node -> node.id).collect(Collectors.toSet()),
        rule,
        rule == 1 ? "async" : rule == 2 ? "semi-sync" : "sync",
        Math.max(1, rule - 1),
        false,
        primary.group().orElseThrow().epoch());
  }

  void tell(String event) {
    synchronized (story) {
      story.add(event);
    }
  }

  @Override
  public String toString() {
    synchronized (story) {
      return String.join("\n", story) + "\n" + nodes;
    }
  }

  // ---- what happens ----

  /** Entries go their ways, wherever there is one, until nothing is left to do. */
  synchronized void tick() {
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
    switch (random.nextInt(16)) {
      case 0, 1, 2, 3 -> write();
      case 4, 5 -> tick();
      case 6 -> {
        synchronized (this) {
          node.flush();
        }
      }
      case 7, 8 -> {
        synchronized (this) {
          nodes.forEach(from -> send(from, other, random.nextBoolean()));
        }
      }
      case 9 -> {
        if (node != other && cut.add(Set.of(node, other))) {
          tell(node + " and " + other + " are cut off");
        }
      }
      case 10 -> heal();
      case 11 -> node.crash();
      case 12 -> {
        node.start();
        node.lookAround();
      }
      case 13 -> changeRule();
      case 14 -> promote(node, other, random.nextInt(1, 25));
      default -> promote(node, other, -1);
    }
  }

  private void heal() {
    cut.clear();
    tell("all links work");
  }

  private synchronized void write() {
    for (Node node : nodes) {
      if (node.serves()) {
        String write = "w" + ++writes;
        tell(node.name + " logs " + write);
        node.log(null, write);
      }
    }
  }

  private synchronized void changeRule() {
    for (Node node : nodes) {
      if (node.serves()) {
        int rule = random.nextInt(1, nodes.size() + 1);
        tell(node.name + " logs rule " + rule);
        node.log(replicas(node, rule), "");
      }
    }
  }

  /**
   * Without accepted loss.
   *
   * @param questions after which its driver stops; negative = it does not
   */
  private @Nullable PromotionReply promote(Node driver, Node target, int questions) {
    TakeOver takeOver = driver.takeOver;
    if (!driver.up || takeOver == null) {
      return null;
    }
    tell(driver.name + " promotes " + target.name);
    patience = questions;
    this.questions = 0;
    this.driver = Thread.currentThread();
    try {
      PromotionReply reply =
          takeOver.promote(PromotionRequest.newBuilder().setNode(target.name).build());
      tell("done: " + reply.getMessage());
      promotions++;
      return reply;
    } catch (Stopped | RequestException refused) {
      tell("not done: " + refused);
      return null;
    } finally {
      patience = -1;
      this.driver = null;
      var _ = Thread.interrupted();
    }
  }

  /** All is well from now on: somebody leads, with all that was acknowledged, and all follow. */
  void recover() {
    heal();
    nodes.forEach(Node::start);
    for (int round = 0; round < 20; round++) {
      nodes.forEach(Node::lookAround);
      tick();
      if (nodes.stream().filter(Node::serves).count() == 1
          && nodes.stream().allMatch(node -> node.log.equals(nodes.getFirst().log))) {
        checkAcknowledged(nodes.getFirst());
        return;
      }
      // As a member does by itself that was left sealed: who leads stays.
      Node target =
          nodes.stream().filter(Node::serves).findFirst().orElse(nodes.get(round % nodes.size()));
      promote(nodes.get(random.nextInt(nodes.size())), target, -1);
    }
    throw new AssertionError("no way out");
  }

  private void checkAcknowledged(Node primary) {
    for (Item item : acknowledged.values()) {
      if (!primary.log.contains(item)) {
        throw new AssertionError(
            "%s was acknowledged, and %s leads without it".formatted(item, primary));
      }
    }
  }

  /** Time passes while a take-over waits, and its driver does not wait for ever. */
  private void questioned() {
    if (++questions % 8 == 0) {
      tick();
    }
    if (questions > 300 && driver != null) {
      driver.interrupt();
    }
  }

  private boolean isLinked(Node one, Node other) {
    return one == other || !cut.contains(Set.of(one, other));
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
    if (fsynced) {
      to.flushed = to.log.size();
      from.match.put(to.id, (long) to.flushed);
      from.held().advanced();
      from.settle();
    }
    to.offer(Math.min(from.held().last(), to.log.size()));
  }

  private boolean isFounder(GroupSpec epoch, Node node) {
    Lineage lineage = epoch.lineage();
    return lineage == null
        ? node == nodes.getFirst()
        : lineage.founding().primary().equals(node.id);
  }

  private CompletableFuture<TakeOverReply> ask(Node from, String address, TakeOverRequest request) {
    if (patience == 0) {
      throw new Stopped();
    }
    patience--;
    Node to =
        nodes.stream().filter(node -> node.address().grpc().equals(address)).findFirst().get();
    Seat seat = to.seat;
    if (!to.up || seat == null || !isLinked(from, to) || isLucky(40)) {
      return CompletableFuture.failedFuture(RequestException.unavailable("no answer"));
    }
    TakeOverReply reply = seat.answer(request);
    return isLucky(40)
        ? CompletableFuture.failedFuture(RequestException.unavailable("the answer is lost"))
        : CompletableFuture.completedFuture(reply);
  }

  private boolean isLucky(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  @Override
  public void close() {
    nodes.forEach(Node::crash);
  }

  /** A member, and its part in the group as {@link RatisGroup} plays it. */
  final class Node implements Place {
    final String name;
    final String id;
    private final Path folder;
    private final SplittableRandom ownRandom = random.split();
    private DataDirectory directory;
    private @Nullable Seat seat;
    private @Nullable TakeOver takeOver;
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
    private @Nullable HeldEntries held;
    private final ConcurrentSkipListMap<Long, Item> applied = new ConcurrentSkipListMap<>();
    private final Map<String, Long> match = new ConcurrentHashMap<>();

    Node(String name, Path folder) {
      this.name = name;
      this.folder = folder;
      this.directory = DataDirectory.open(folder, "played", name);
      this.id = directory.nodeId();
    }

    PeerAddress address() {
      return new PeerAddress(id, name, name + ":1", name + ":2", name + ":3");
    }

    @Override
    public String toString() {
      return "%s{up %s, epoch %s, closed %s, leads %s, term %d, applied %d, log %s}"
          .formatted(
              name,
              up,
              epoch == null ? "-" : epoch.epoch(),
              closed,
              leads,
              term,
              applied.isEmpty() ? 0 : applied.lastKey(),
              log.stream()
                  .map(item -> item.at + (item.write.isEmpty() ? "" : " " + item.write))
                  .toList());
    }

    private HeldEntries held() {
      return Objects.requireNonNull(held);
    }

    private void settle() {
      while (!held().isSettled()) {
        Thread.onSpinWait();
      }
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
        directory = DataDirectory.open(folder, "played", name);
      }
      Seat mine = new Seat(name, directory, this);
      seat = mine;
      takeOver =
          new TakeOver(
              mine,
              address(),
              (address, request, _) -> ask(this, address, request),
              epoch -> epoch);
      up = true;
      lookAround();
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
      } catch (RequestException | IOException later) {
        tell(name + " waits: " + later);
      }
    }

    /** What was not fsynced is gone, and the state is older than it was. */
    @SuppressWarnings("NullAway") // until the next start
    void crash() {
      synchronized (PlayedCluster.this) {
        if (!up) {
          return;
        }
        tell(name + " crashes");
        up = false;
        leave();
        log.subList(flushed, log.size()).clear();
        directory.close();
        directory = null;
      }
    }

    // ---- its log ----

    private void log(@Nullable ReplicaSet replicas, String write) {
      log.add(new Item(new TermIndex(term, log.size() + 1), replicas, write));
    }

    private void flush() {
      if (up && epoch != null) {
        flushed = log.size();
        if (leads) {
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
      log(null, "");
      if (held().isFounding()) {
        log(Objects.requireNonNull(Objects.requireNonNull(epoch).lineage()).founding(), "");
      }
    }

    // ---- as a take-over sees it ----

    @Override
    public Optional<GroupSpec> group() {
      return Optional.ofNullable(epoch);
    }

    @Override
    public Optional<GroupSpec> remembered() {
      return directory.formed();
    }

    @Override
    public Optional<Standing> standing() {
      synchronized (PlayedCluster.this) {
        questioned();
        GroupSpec group = epoch == null ? directory.formed().orElseThrow() : epoch;
        List<ReplicaSet> sets = new ArrayList<>();
        (held == null ? replicas() : held.replicas()).ifPresent(sets::add);
        log.stream()
            .skip(Math.max(0, applied().index()))
            .map(Item::replicas)
            .filter(Objects::nonNull)
            .forEach(sets::add);
        Lineage lineage = group.lineage();
        String primary = lineage == null ? nodes.getFirst().id : lineage.founding().primary();
        return Optional.of(
            new Standing(
                group,
                end(),
                applied(),
                Holding.inDoubt(group, end(), applied(), sets, List.of(Set.of(primary))),
                serves(),
                "",
                Set.of()));
      }
    }

    @Override
    public void yieldTo(String replica, Duration limit) {
      synchronized (PlayedCluster.this) {
        silent = leads;
        tick();
      }
    }

    @Override
    public void stay() {
      silent = false;
    }

    @Override
    public void seal() {
      synchronized (PlayedCluster.this) {
        if (epoch != null) {
          closed = true;
          flushed = log.size();
          if (leads) {
            offer(flushed);
          }
        }
      }
    }

    @Override
    public boolean canGoOn(GroupSpec next) {
      synchronized (PlayedCluster.this) {
        Lineage lineage = next.lineage();
        if (epoch == null || lineage == null || !closed) {
          return false;
        }
        TermIndex reached = leads ? end() : applied();
        return isFounder(next, this)
            || (held().isIdle()
                && (!leads || applied().index() >= end().index())
                && lineage.split(epoch).filter(split -> reached.compareTo(split) <= 0).isPresent());
      }
    }

    @Override
    public void leave() {
      synchronized (PlayedCluster.this) {
        if (epoch != null) {
          logged = epoch;
          epoch = null;
          leads = false;
          closed = false;
          silent = false;
          held().close();
          held = null;
          // The state on the disk is older than the one in memory.
          long kept = applied.isEmpty() ? 0 : ownRandom.nextLong(applied.lastKey() + 1);
          applied.tailMap(kept, false).clear();
          offered = (int) kept;
        }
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
      synchronized (PlayedCluster.this) {
        GroupSpec now = epoch;
        Lineage lineage = next.lineage();
        if (now != null && now.epochId().equals(next.epochId())) {
          return;
        }
        tell(name + " enters epoch " + next.epoch());
        if (now != null) {
          held().begin(Objects.requireNonNull(lineage));
        } else {
          if (lineage != null && logged != null && !isFounder(next, this)) {
            if (!logged.epochId().equals(next.epochId())) {
              TermIndex split = lineage.split(logged).orElseThrow();
              cut((int) log.stream().filter(item -> item.at.compareTo(split) <= 0).count());
            }
          }
          held =
              new HeldEntries(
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
        if (isFounder(next, this)) {
          term = Math.max(term, next.termBefore());
          reign();
        }
      }
    }
  }
}
