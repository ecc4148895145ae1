package io.quorate.client.internal;

import io.quorate.client.Topology;
import io.quorate.proto.v1.Error;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Keeps one link to every member that the topology names, and to the seeds until then or while no member can be reached. A node says its
 * id, by which it is known over whichever link: the addresses that members advertise may not be reachable from here, the seeds are. A link that breaks is replaced: at once after a
 * good time, then with back-off to one second. A node that stays silent is ejected: its link is closed, so that what was pending goes
 * elsewhere, and a new one is probed for after 1 to 5 s, sooner when it was the only one; a stopped process does not complete the HTTP/2 handshake, so a link
 * that comes up is a node that lives.
 */
/**
 * The nodes, the links to them, and who leads. Only touched by the loop, but for {@link #topology}.
 */
final class Members {
  private static final Logger log = LoggerFactory.getLogger(Members.class);
  private static final Topology NONE = new Topology(0, Optional.empty(), List.of());

  private static final long FIRST_PATIENCE_MS = 1_000;
  private static final long MOST_PATIENCE_MS = 20_000;

  /** Members go on to the next epoch within moments of each other. */
  private static final long SAME_EPOCH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A node that restarts is back by then. */
  private static final long RESTART_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final ClientEventLoop loop;
  private final Channels channels;
  private final Connection.Events events;
  private final Set<String> seeds;
  private final boolean discover;
  private final Map<String, Endpoint> nodes = new LinkedHashMap<>();
  private final Backoff reconnect = new Backoff(40, 1_000);
  private final Backoff ejection = new Backoff(2_000, 5_000);
  private final Backoff elsewhere = new Backoff(1_000, 60_000);
  private volatile Topology topology = NONE;
  private final ReadRotation rotation = new ReadRotation();
  private String leaderId = "";
  private long latestEpoch;
  private boolean started;
  private boolean warned;

  /** When a node that had been well was lost last. */
  private long lost = System.nanoTime();

  private boolean dropPlanned;
  private boolean closed;

  /** {@code discover}: whether members other than the seeds are used. */
  Members(
      Collection<String> seeds,
      boolean discover,
      ClientEventLoop loop,
      Channels channels,
      Connection.Events events) {
    this.seeds = new LinkedHashSet<>(seeds);
    this.discover = discover;
    this.loop = loop;
    this.channels = channels;
    this.events = events;
  }

  Topology topology() {
    return topology;
  }

  /** Connects to the seeds, once. */
  void start() {
    if (!started) {
      started = true;
      for (var seed : seeds) {
        var node = nodes.computeIfAbsent(seed, Endpoint::new);
        node.member = !discover;
        connect(node);
      }
    }
  }

  /** Members, or seeds while no member is up. */
  List<Endpoint> candidates() {
    var members =
        nodes.values().stream()
            .filter(node -> (node.member || node.standsIn) && node.isUp())
            .toList();
    return members.isEmpty() ? nodes.values().stream().filter(Endpoint::isUp).toList() : members;
  }

  @Nullable Endpoint at(String address) {
    return nodes.get(address);
  }

  /** A node that is up, by whichever address; null when there is none. */
  @Nullable Endpoint connected(String idOrAddress) {
    var node = nodes.get(idOrAddress);
    return node != null && node.isUp()
        ? node
        : nodes.values().stream()
            .filter(each -> each.isUp() && each.id.equals(idOrAddress))
            .findFirst()
            .orElse(null);
  }

  /**
   * The leader's node, whether it is up or not. The address that it advertises may be of no use
   * here where another one leads to it.
   */
  @Nullable Endpoint leader() {
    var address = topology.leader().orElse(null);
    if (address == null) {
      return null;
    }
    var leader = nodes.get(address);
    if ((leader != null && leader.isUp()) || leaderId.isEmpty()) {
      return leader;
    }
    var other = connected(leaderId);
    return other == null ? leader : other;
  }

  private void connect(Endpoint node) {
    if (closed || node.link != null || node.resolving || nodes.get(node.address()) != node) {
      return;
    }
    node.resolving = true;
    try {
      loop.names().execute(() -> resolve(node));
    } catch (Throwable noThread) {
      node.resolving = false;
      down(node, noThread.toString());
    }
  }

  private void resolve(Endpoint node) {
    String trouble = "";
    try {
      var unused = Channels.resolve(node.address());
    } catch (UnknownHostException unknown) {
      trouble = Channels.UNRESOLVED;
    } catch (RuntimeException | java.lang.Error failed) {
      trouble = failed.toString();
    }
    var found = trouble;
    loop.run(() -> resolved(node, found));
  }

  private void resolved(Endpoint node, String trouble) {
    node.resolving = false;
    if (closed || node.link != null || nodes.get(node.address()) != node) {
      return;
    }
    if (!trouble.isEmpty()) {
      down(node, trouble);
      return;
    }
    // Each attempt begins anew, so it must get longer: the way may be long, this machine busy.
    var patienceMs = patienceMs(node);
    Connection link;
    try {
      link = new Connection(node, loop, channels, patienceMs, events);
    } catch (IllegalArgumentException noAddress) {
      node.trouble = String.valueOf(noAddress.getMessage());
      return;
    }
    node.link = link;
    node.dialled = System.nanoTime();
    link.open();
    var unused =
        loop.schedule(
            () -> {
              if (!link.isUp() && node.link == link) {
                link.close("no connection within " + patienceMs + " ms");
              }
            },
            TimeUnit.MILLISECONDS.toNanos(patienceMs));
  }

  private static long patienceMs(Endpoint node) {
    return Math.min(MOST_PATIENCE_MS, FIRST_PATIENCE_MS * (1L << (2 * node.timeouts)));
  }

  /** Its link came up. */
  void up(Connection link) {
    log.debug("{} is up", link.node());
    closeBefore(link.epoch());
    link.node().suspect = false;
    link.node().timeouts = 0;
    link.node().dialled = 0;
    findStandIns();
    if (topology.nodes().isEmpty() || link.node().member) {
      dropSpareSeeds();
    }
  }

  private void closeBefore(long epoch) {
    for (var node : List.copyOf(nodes.values())) {
      var link = node.link;
      if (link != null && link.isUp() && link.epoch() < epoch) {
        link.close(Connection.IN_A_FORMER_EPOCH);
      }
    }
  }

  /** Its link is gone; another will be tried. */
  void down(Endpoint node, String why) {
    log.debug("{} is down: {}", node, why);
    node.trouble = why;
    node.link = null;
    // The transport gives up after half of the patience, or that is over.
    if (node.dialled != 0
        && System.nanoTime() - node.dialled
            >= TimeUnit.MILLISECONDS.toNanos(patienceMs(node) / 2)) {
      node.timeouts = Math.min(node.timeouts + 1, 4);
    }
    node.dialled = 0;
    if (node.failures == 0) {
      lost = System.nanoTime();
    }
    if (node.isStranger() && !warned) {
      warned = true;
      log.warn("{} is ignored: {}", node, why);
    }
    if (nodes.get(node.address()) != node || closed) {
      return;
    }
    var others = nodes.values().stream().anyMatch(Endpoint::isHealthy);
    var reachedElsewhere = !node.id.isEmpty() && connected(node.id) != null;
    var delay =
        (reachedElsewhere ? elsewhere : node.suspect && others ? ejection : reconnect)
            .delay(node.failures);
    node.suspect = false;
    node.failures++;
    var unused = loop.schedule(() -> connect(node), delay);
    if (nodes.values().stream().noneMatch(each -> each.member && each.isUp())) {
      seeds.forEach(seed -> connectNow(nodes.computeIfAbsent(seed, Endpoint::new), node));
    }
  }

  private void connectNow(Endpoint node, Endpoint except) {
    if (node != except && node.failures == 0) {
      connect(node);
    }
  }

  /** It answered something: it is well. */
  void answered(Endpoint node) {
    node.failures = 0;
    node.suspect = false;
  }

  /**
   * A node that should have answered by now: it is avoided until it gives a sign of life, and
   * ejected if it gives none.
   */
  void suspect(Endpoint node) {
    var link = node.link;
    if (node.suspect || link == null) {
      return;
    }
    node.suspect = true;
    log.debug("{} is silent, asked for a sign of life", node);
    var asked = System.nanoTime();
    link.ping();
    var unused =
        loop.schedule(
            () -> {
              if (node.link != link) {
                return;
              }
              if (link.received() - asked < 0) {
                link.close("silent for too long, ejected");
              } else {
                node.suspect = false;
              }
            },
            node.roundTrip.patience());
  }

  /**
   * Takes a pushed topology over unless it is older than what is known.
   *
   * @return whether there is a new leader, or the old one for another term
   */
  boolean update(Connection from, io.quorate.proto.v1.Topology pushed) {
    from.node().id = pushed.getSelf();
    if (from.epoch() > latestEpoch) {
      latestEpoch = from.epoch();
      var unused = loop.schedule(() -> closeBefore(latestEpoch), SAME_EPOCH_NANOS);
    }
    var current = topology;
    var leader = leader();
    var older = Long.compareUnsigned(pushed.getTerm(), current.term()) < 0;
    if (older && leader != null && leader.isUp()) {
      return false;
    }
    // A follower that lost touch pushes "no leader" of the same term; only the leader itself knows
    // better than the others.
    if (pushed.getTerm() == current.term()
        && pushed.getLeader().isEmpty()
        && leader != null
        && leader.isUp()
        && from.node() != leader) {
      return false;
    }
    lead(Decode.topology(rotation.heard(pushed)));
    log.debug("topology from {}: {}", from.node(), topology);
    if (pushed.getNodesCount() > 0) {
      adopt(topology.nodes());
    }
    return topology.leader().isPresent()
        && (topology.term() != current.term() || !topology.leader().equals(current.leader()));
  }

  /** A node said who leads, in an error. */
  void hint(String address) {
    if (topology.nodes().stream().anyMatch(node -> node.address().equals(address))) {
      lead(new Topology(topology.term(), Optional.of(address), topology.nodes()));
    }
  }

  private void lead(Topology now) {
    topology = now;
    leaderId =
        now.nodes().stream()
            .filter(node -> now.leader().filter(node.address()::equals).isPresent())
            .map(Topology.Node::id)
            .findFirst()
            .orElse("");
  }

  private void adopt(List<Topology.Node> members) {
    if (discover) {
      nodes.values().forEach(node -> node.member = false);
      members.forEach(each -> nodes.computeIfAbsent(each.address(), Endpoint::new).member = true);
    }
    for (var described : members) {
      var node = nodes.get(described.address());
      if (node == null) {
        continue;
      }
      node.is(described);
      if (node.failures == 0) {
        connect(node);
      }
    }
    findStandIns();
    dropSpareSeeds();
  }

  private void findStandIns() {
    for (var node : nodes.values()) {
      node.standsIn = false;
      for (var member : topology.nodes()) {
        var advertised = nodes.get(member.address());
        if (!node.id.isEmpty()
            && node.id.equals(member.id())
            && node != advertised
            && (advertised == null || !advertised.isUp())) {
          node.is(member);
          node.standsIn = true;
        }
      }
    }
  }

  /**
   * Seeds under another name than the member's address, unless that address is of no use here, and
   * former members, once a member is up.
   */
  private void dropSpareSeeds() {
    if (nodes.values().stream().noneMatch(node -> node.member && node.isUp())) {
      return;
    }
    for (var node : List.copyOf(nodes.values())) {
      var link = node.link;
      if (node.member || node.standsIn) {
        continue;
      }
      if (link != null && !link.isIdle()) {
        dropThemSoon();
        continue;
      }
      nodes.remove(node.address());
      if (link != null) {
        link.close("no member of the cluster");
      }
    }
  }

  private void dropThemSoon() {
    if (!dropPlanned) {
      dropPlanned = true;
      var unused =
          loop.schedule(
              () -> {
                dropPlanned = false;
                dropSpareSeeds();
              },
              TimeUnit.SECONDS.toNanos(1));
    }
  }

  /** What a node answered that can be reached and does not serve yet. */
  @Nullable Error refusal() {
    return nodes.values().stream()
        .filter(node -> !node.isUp())
        .map(node -> node.refusal)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /**
   * What another cluster's node answers, when there is nobody else to wait for: none of ours is up,
   * and those that do not answer have had the time for a restart. Null otherwise.
   */
  @Nullable Error stranger() {
    if (nodes.values().stream().anyMatch(Endpoint::isUp)) {
      return null;
    }
    var strangers = nodes.values().stream().filter(Endpoint::isStranger).toList();
    return !strangers.isEmpty()
            && (strangers.size() == nodes.size() || System.nanoTime() - lost > RESTART_NANOS)
        ? strangers.get(0).refusal
        : null;
  }

  /** Why nodes that are not up are not: {@code n1 127.0.0.1:7400: connection refused}. */
  List<String> troubles() {
    return nodes.values().stream()
        .filter(node -> !node.isUp())
        .map(node -> node + ": " + (node.trouble.isEmpty() ? "not connected yet" : node.trouble))
        .toList();
  }

  void close() {
    closed = true;
    for (var node : new ArrayList<>(nodes.values())) {
      if (node.link != null) {
        node.link.close("this client was closed");
      }
    }
  }
}
