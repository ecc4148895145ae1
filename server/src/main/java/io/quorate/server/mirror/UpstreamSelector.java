package io.quorate.server.mirror;

import io.quorate.proto.internal.v1.UpstreamInfo;
import io.quorate.proto.internal.v1.UpstreamNode;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.server.api.Deadline;
import io.quorate.server.config.MirrorSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.peer.LogShippingClient;
import io.quorate.status.MirrorReports;
import io.quorate.status.NodeRole;
import io.quorate.status.NodeState;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which upstreams a mirror tries, and when it leaves the current one for a better one. Only
 * the mirror's thread uses it.
 */
final class UpstreamSelector {
  private static final Logger LOG = LoggerFactory.getLogger(UpstreamSelector.class);
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

  /** Delays the next switch to an upstream that was chosen before, but was not healthy. */
  private record Backoff(Duration delay, Deadline until, Deadline expiry) {}

  private final MirrorContext context;
  private final NodeConfig config;
  private final LogShippingClient client;
  private final Map<String, Backoff> backoffs = new HashMap<>();

  /**
   * The delays for leaving a working upstream for a preferred one. A confirmation does not reset
   * them, because an upstream that half works delivers one before it fails again.
   */
  private final Map<String, Backoff> returnBackoffs = new HashMap<>();

  /** The upstreams on which the mirror fell behind, and the time until which it avoids them. */
  private final Map<String, Deadline> slowUpstreams = new HashMap<>();

  /** The probes of the current round, in order of preference. */
  private final Map<String, CompletableFuture<Boolean>> probes = new LinkedHashMap<>();

  private Deadline nextProbe = Deadline.after(PROBE_INTERVAL);

  UpstreamSelector(MirrorContext context, LogShippingClient client) {
    this.context = context;
    this.config = context.config();
    this.client = client;
  }

  static boolean startsAtMember(UpstreamInfo info) {
    return info.getPathCount() > 0 && info.getPath(0).getMember();
  }

  /**
   * Returns groups of addresses in order of preference. A mirror asks a whole group for the log
   * before it resorts to a full sync. A mirror without usable data needs one anyway, so its groups
   * have one address each.
   */
  List<List<String>> candidates(List<String> preferred) {
    probes.clear();
    nextProbe = Deadline.after(PROBE_INTERVAL);
    List<String> first =
        Stream.concat(preferred.stream(), config.upstreams().stream()).distinct().toList();
    List<String> rest = all().stream().filter(address -> !first.contains(address)).toList();
    return context.state().needsFullSync()
        ? Stream.concat(first.stream(), rest.stream()).map(List::of).toList()
        : List.of(first, rest);
  }

  /** Returns the configured upstreams and then the fallbacks. Any thread may call this method. */
  List<String> all() {
    List<String> fallbacks =
        config.get(MirrorSettings.FALLBACK) ? context.state().record().fallbacks() : List.of();
    return Stream.concat(config.upstreams().stream(), fallbacks.stream()).distinct().toList();
  }

  /** Stores the path and the members as fallbacks, so that they are also known after a restart. */
  void remember(UpstreamInfo info) {
    if (!startsAtMember(info)) {
      return;
    }
    List<String> addresses =
        Stream.concat(
                info.getPathList().reversed().stream().map(UpstreamNode::getAddress),
                info.getTopology().getNodesList().stream().map(TopologyNode::getAddress))
            .distinct()
            .toList();
    try {
      context.state().update(record -> record.withFallbacks(addresses));
    } catch (IOException e) {
      LOG.warn("cannot store the fallback upstreams {}: {}", addresses, e.toString());
    }
  }

  /** Records that an upstream has delivered a fresh confirmation. */
  void onHealthy(String address) {
    backoffs.remove(address);
  }

  /**
   * Avoids an upstream on which the mirror fell behind, because the probes cannot detect that. It
   * is still better than one that has lost contact with the leader.
   */
  void onTooSlow(String address) {
    slowUpstreams.put(address, Deadline.after(MAX_BACKOFF));
  }

  /**
   * Returns an upstream to switch to, if the probes have found one. Starts new probes when they are
   * due, and never blocks.
   *
   * @param stale whether the current upstream has lost contact with the leader, in which case any
   *     other is better
   * @param slow whether the mirror is falling behind, in which case any other is better that was
   *     not slow too; otherwise only one that is configured earlier
   */
  Optional<String> betterThan(String current, boolean stale, boolean slow) {
    if (probes.isEmpty()) {
      if (nextProbe.isPast()) {
        nextProbe = Deadline.after(PROBE_INTERVAL);
        alternatives(current, stale, slow)
            .forEach(address -> probes.put(address, probe(address, stale)));
      }
      return Optional.empty();
    }
    // A mirror that is cut off does not wait for the probes of upstreams that do not respond.
    boolean complete = probes.values().stream().allMatch(CompletableFuture::isDone);
    List<String> healthy =
        probes.entrySet().stream()
            .filter(probe -> probe.getValue().getNow(false))
            .map(Map.Entry::getKey)
            .toList();
    if (!complete && (!stale || healthy.isEmpty())) {
      return Optional.empty();
    }
    probes.clear();
    Optional<String> best =
        alternatives(current, stale, slow).stream().filter(healthy::contains).findFirst();
    best.ifPresent(address -> backoffs(stale).compute(address, (_, previous) -> next(previous)));
    return best;
  }

  private Map<String, Backoff> backoffs(boolean stale) {
    return stale ? backoffs : returnBackoffs;
  }

  private List<String> alternatives(String current, boolean stale, boolean slow) {
    slowUpstreams.values().removeIf(Deadline::isPast);
    Map<String, Backoff> delays = backoffs(stale);
    Set<String> below =
        context.descendants().mirrors().stream()
            .filter(MirrorReports::isReachable)
            .map(MirrorStatus::getAddress)
            .collect(Collectors.toSet());
    return (stale || slow
            ? all().stream()
            : config.upstreams().stream().takeWhile(it -> !it.equals(current)))
        .filter(address -> !address.equals(current) && !below.contains(address))
        .filter(address -> stale || !slowUpstreams.containsKey(address))
        .filter(address -> !delays.containsKey(address) || delays.get(address).until().isPast())
        .toList();
  }

  /**
   * Asks a node whether it is connected to the leader of this mirror's cluster, and has its log.
   */
  private CompletableFuture<Boolean> probe(String address, boolean stale) {
    String groupId = context.state().groupId();
    return client
        .status(address, PROBE_TIMEOUT)
        .thenApply(status ->
            status.getGroupId().equals(groupId)
                && !status.getLeader().isEmpty()
                && status.getNodesList().stream()
                    .filter(node -> node.getId().equals(status.getReportedBy()))
                    .allMatch(node -> isWorthTrying(node, stale)))
        .exceptionally(_ -> false);
  }

  /** A witness or an impaired member also knows the leader, but would refuse the mirror. */
  private static boolean isWorthTrying(NodeStatus member, boolean stale) {
    NodeState state = NodeState.of(member);
    return NodeRole.of(member) != NodeRole.WITNESS
        && (stale || state == NodeState.RUNNING || state == NodeState.DRAINING);
  }

  private static Backoff next(@Nullable Backoff previous) {
    Duration doubled =
        (previous == null || previous.expiry().isPast() ? PROBE_INTERVAL : previous.delay())
            .multipliedBy(2);
    Duration delay = Collections.min(List.of(doubled, MAX_BACKOFF));
    return new Backoff(delay, Deadline.after(delay), Deadline.after(delay.plus(MAX_BACKOFF)));
  }
}
