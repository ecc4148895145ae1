package io.quorate.server.health;

import com.google.common.net.HostAndPort;
import com.google.protobuf.ByteString;
import io.quorate.proto.internal.v1.HealthReport;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.HealthFault;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.PeerConnectionManager;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.PeerAddress;
import io.quorate.status.FaultKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Probes the connections to every other member, and exchanges health reports with them.
 *
 * <p>A report travels on the connection that carries forwarded writes and read indexes. A second
 * probe is larger than an Ethernet packet. It has a connection of its own, because a message that
 * never arrives blocks all later ones. One thread polls; any thread may read the reports.
 */
public final class PeerLinks {
  static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);
  private static final int PADDING_BYTES = 2048;
  private static final HealthReport LARGE =
      HealthReport.newBuilder().setPadding(ByteString.copyFrom(new byte[PADDING_BYTES])).build();

  /** A series of requests, which is overdue from the first one that no response has followed. */
  private static final class Probe {
    final AtomicLong unansweredSince = new AtomicLong(Long.MAX_VALUE);

    Duration overdue(long nowNanos) {
      return Duration.ofNanos(Math.max(0, nowNanos - unansweredSince.get()));
    }
  }

  private static final class Link {
    final long incarnation;
    final Probe small = new Probe();
    final Probe large = new Probe();
    final StallTimer raft = new StallTimer();
    final StallTimer incoming = new StallTimer();
    final AtomicLong largeReceived = new AtomicLong();
    Duration incomingSilence = Duration.ZERO;

    /** The last time at which a probe was late, or at which the link was created. */
    long lateNanos;

    Link(long incarnation, long nowNanos) {
      this.incarnation = incarnation;
      this.lateNanos = nowNanos;
    }
  }

  private final Consensus consensus;
  private final PeerConnectionManager requests;
  private final PeerTransport largeProbes;
  private final Predicate<String> connectRaft;
  private final Supplier<Map<String, String>> failingNames;
  private final Map<String, Link> links = new ConcurrentHashMap<>();
  private final Map<String, HealthReport> reports = new ConcurrentHashMap<>();

  /**
   * Creates the probes.
   *
   * @param connectRaft returns whether the Raft connections to a peer are open, without blocking
   * @param failingNames returns the host names that cannot be resolved, with the reasons
   */
  public PeerLinks(
      Consensus consensus,
      PeerConnectionManager requests,
      PeerTransport largeProbes,
      Predicate<String> connectRaft,
      Supplier<Map<String, String>> failingNames) {
    this.consensus = consensus;
    this.requests = requests;
    this.largeProbes = largeProbes;
    this.connectRaft = connectRaft;
    this.failingNames = failingNames;
  }

  /** Returns what each other member last reported about itself, however long ago, by peer ID. */
  public Map<String, NodeStatus> lastKnown() {
    Map<String, NodeStatus> statuses = new HashMap<>();
    reports.forEach((peer, report) -> statuses.put(peer, report.getStatus()));
    return statuses;
  }

  /** Returns a number that changes whenever one of these peers reports progress with its log. */
  long logProgress(Predicate<String> peers) {
    return reports.entrySet().stream()
        .filter(report -> peers.test(report.getKey()))
        .mapToLong(report -> report.getValue().getLogProgress())
        .sum();
  }

  /** Records a peer's request or response. Thread-safe. */
  void onReport(String peer, HealthReport report) {
    Link link = links.get(peer);
    if (report.hasStatus()) {
      reports.put(peer, report);
    } else if (link != null && !report.getPadding().isEmpty()) {
      link.largeReceived.incrementAndGet();
    }
  }

  /**
   * Sends the probes, and returns the faults of the links.
   *
   * @param due whether to probe all links, and not only those to peers that have just started
   */
  List<HealthFault> poll(HealthReport own, boolean due, Duration timeout, long nowNanos) {
    List<String> others = consensus.otherMemberIds();
    links.keySet().retainAll(others);
    reports.keySet().retainAll(others);
    List<HealthFault> faults = new ArrayList<>();
    for (PeerAddress peer : consensus.membership().peers()) {
      if (others.contains(peer.id())) {
        poll(peer, own, due, timeout, nowNanos)
            .ifPresent(fault -> faults.add(fault.toBuilder().setPeerId(peer.id()).build()));
      }
    }
    return faults;
  }

  private Optional<HealthFault> poll(
      PeerAddress peer, HealthReport own, boolean due, Duration timeout, long nowNanos) {
    String id = peer.id();
    long incarnation = requests.incarnation(id);
    Link link = links.get(id);
    boolean restarted = link == null || link.incarnation != incarnation;
    if (link == null || restarted) {
      link = new Link(incarnation, nowNanos);
      links.put(id, link);
    }
    boolean up = requests.isUp(id);
    Duration small = link.small.overdue(nowNanos);
    Duration large = link.large.overdue(nowNanos);
    Duration raft = link.raft.update(up && !connectRaft.test(id), 0, nowNanos);
    link.incomingSilence =
        link.incoming.update(reports.containsKey(id), link.largeReceived.get(), nowNanos);
    boolean late =
        List.of(small, large, raft).stream().anyMatch(it -> HealthMonitor.isLate(it, timeout));
    if (late) {
      link.lateNanos = nowNanos;
    }
    if (due || (up && restarted)) {
      send(requests, id, own, link.small, nowNanos);
      if (up) {
        send(largeProbes, id, LARGE, link.large, nowNanos);
      }
    }
    // A large message that is lost also blocks the small probe, but only until it reconnects.
    if (small.compareTo(timeout) >= 0 && large.compareTo(small.plus(timeout)) < 0) {
      return fault(FaultKind.PEER_LINK, "no response from %s at %s", peer, peer.grpc(), small);
    }
    if (large.compareTo(timeout) >= 0) {
      String problem = "no response to messages of " + PADDING_BYTES + " bytes from %s at %s";
      return fault(FaultKind.PEER_LINK, problem, peer, peer.grpc(), large);
    }
    return raft.compareTo(timeout) >= 0
        ? fault(FaultKind.RAFT_LINK, "no Raft connection to %s at %s", peer, peer.raft(), raft)
        : Optional.empty();
  }

  private Optional<HealthFault> fault(
      FaultKind kind, String problem, PeerAddress peer, String address, Duration duration) {
    String reason = problem.formatted(peer.name(), address) + " for " + duration.toSeconds() + " s";
    String host = address.isEmpty() ? "" : HostAndPort.fromString(address).getHost();
    String lookup = failingNames.get().get(host);
    return Optional.of(
        kind.fault(
            lookup == null ? reason : "%s (DNS lookup of %s: %s)".formatted(reason, host, lookup),
            duration));
  }

  private void send(
      PeerTransport transport, String peer, HealthReport report, Probe probe, long nowNanos) {
    probe.unansweredSince.compareAndSet(Long.MAX_VALUE, nowNanos);
    NodeThreads.whenDone(
        transport.request(
            peer, PeerFrame.newBuilder().setHealth(report).build(), Deadline.after(PROBE_TIMEOUT)),
        (response, failure) -> {
          if (response != null) {
            onReport(peer, response.getHealth());
          }
          // A member of an older release rejects the request, which also shows that it arrived.
          if (response != null || ExceptionCauses.of(failure) instanceof RequestException) {
            probe.unansweredSince.set(Long.MAX_VALUE);
          }
        });
  }

  /** Returns this node and the members that have answered all probes promptly for some time. */
  Set<String> reliable(Duration time, long nowNanos) {
    return matching(link -> nowNanos - link.lateNanos >= time.toNanos());
  }

  /** Returns this node and the members with which probes have recently passed both ways. */
  Set<String> connected(long nowNanos) {
    return matching(link ->
        link.incomingSilence.compareTo(INTERVAL.multipliedBy(3).dividedBy(2)) <= 0
            && link.small.overdue(nowNanos).compareTo(INTERVAL) <= 0
            && link.large.overdue(nowNanos).compareTo(INTERVAL) <= 0);
  }

  private Set<String> matching(Predicate<Link> condition) {
    Set<String> members = new HashSet<>(Set.of(consensus.self()));
    links.forEach((peer, link) -> {
      if (condition.test(link)) {
        members.add(peer);
      }
    });
    return members;
  }
}
