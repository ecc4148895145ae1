package io.quorate.client.internal;

import io.quorate.client.ReadPreference;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Chooses the node for the next attempt of a call. Confined to the event loop. */
final class CallRouter {
  /**
   * The fraction of reads with the NEAREST read preference that are spread round-robin over all
   * nodes. These reads keep the latency measurements current, so the client notices when another
   * node becomes the fastest.
   */
  private static final double EXPLORE_RATIO = 0.03;

  private final EndpointManager members;
  private final String region;
  private int turn;

  /**
   * Creates a router.
   *
   * @param region the region whose nodes are preferred for reads, or empty for no preference
   */
  CallRouter(EndpointManager members, String region) {
    this.members = members;
    this.region = region;
  }

  /** Returns the node for the call's next attempt, or null if no suitable node is connected. */
  @Nullable Endpoint pick(Call call) {
    if (call.request instanceof Request.Page page) {
      return members.connected(page.node());
    }
    if (call.request instanceof Request.Read read) {
      return pickForRead(call, read.preference());
    }
    if (call.request instanceof Request.Watch watch) {
      return pickForRead(call, watch.preference());
    }
    var last =
        call.request instanceof Request.Connection connection
            ? members.at(connection.except())
            : call.lastNode;
    // Any member accepts a write and forwards it to the leader.
    var node = primaryPreferred(members::candidates, last);
    if (node == null || !node.mirror) {
      return node;
    }
    // No member is connected. A mirror can still report its status. It receives a write only if the
    // client has no member to try, so that its refusal explains the failure.
    Predicate<Endpoint> member = other -> other.member;
    return (call.isWrite() ? members.any(member) : shouldWaitFor(call, member)) ? null : node;
  }

  private @Nullable Endpoint pickForRead(Call call, ReadPreference preference) {
    var leader = members.leader();
    var last = call.lastNode;
    Predicate<Endpoint> secondary = node -> node != leader;
    return switch (preference) {
      case PRIMARY -> leader != null && leader.isUp() ? leader : null;
      case PRIMARY_PREFERRED -> primaryPreferred(members::readCandidates, last);
      case SECONDARY ->
          roundRobin(
              matching(
                  members.readCandidates(),
                  secondary.and(node -> node.member || node.substitute || node.mirror)),
              last);
      case SECONDARY_PREFERRED -> preferring(members.readCandidates(), secondary, last);
      case NEAREST -> nearest(members.readCandidates(), last);
      case LOCAL ->
          region.isEmpty() && !members.any(node -> node.mirror)
              ? primaryPreferred(members::readCandidates, last)
              : local(call);
    };
  }

  private @Nullable Endpoint primaryPreferred(
      Supplier<List<Endpoint>> candidates, @Nullable Endpoint last) {
    var leader = members.leader();
    // Return the healthy leader at once, so that the common case does not build a candidate list.
    return leader != null && leader.isHealthy() && leader != last
        ? leader
        : roundRobin(candidates.get(), last);
  }

  /**
   * Picks a node in the client's region, then a mirror that the client was configured with, then
   * the leader, and then any other node. Skips the nodes that have already failed the call until
   * all of them have.
   */
  private @Nullable Endpoint local(Call call) {
    var candidates = members.readCandidates();
    var untried =
        matching(candidates, node -> node.isHealthy() && !call.failedNodes.contains(node));
    if (untried.isEmpty()) {
      call.failedNodes.clear();
      return roundRobin(candidates, call.lastNode);
    }
    var leader = members.leader();
    var serving = matching(untried, node -> node.serving);
    var inRegion = matching(serving, this::isInRegion);
    // A member reports its region only once it is connected.
    if (inRegion.isEmpty()
        && !region.isEmpty()
        && shouldWaitFor(call, node -> node.region.isEmpty() || isInRegion(node))) {
      return null;
    }
    var preferred = matching(inRegion.isEmpty() ? serving : inRegion, members::isPreferredMirror);
    if (!preferred.isEmpty()) {
      return byWeight(preferred);
    }
    var nearby = inRegion.isEmpty() ? untried : inRegion;
    return leader != null && nearby.contains(leader) ? leader : roundRobin(nearby, null);
  }

  /**
   * Returns whether the call should wait briefly for a better node to which the client is still
   * opening its first connection. Otherwise, the first calls of a client, such as the only call of
   * a command, would go to whichever node happened to connect first.
   */
  private boolean shouldWaitFor(Call call, Predicate<Endpoint> better) {
    return call.elapsed() < call.deadline() / 3
        && members.any(node -> node.isFirstConnectPending() && better.test(node));
  }

  private boolean isInRegion(Endpoint node) {
    return !region.isEmpty() && node.region.equals(region);
  }

  private @Nullable Endpoint preferring(
      List<Endpoint> candidates, Predicate<Endpoint> filter, @Nullable Endpoint last) {
    var first =
        matching(candidates, filter.and(node -> node.isHealthy() && node.serving && node != last));
    return roundRobin(first.isEmpty() ? candidates : first, last);
  }

  /**
   * Picks the next node in round-robin order. Unless there is no alternative, skips the node of the
   * previous attempt ({@code last}), unresponsive nodes, and nodes that do not serve reads.
   */
  private @Nullable Endpoint roundRobin(List<Endpoint> candidates, @Nullable Endpoint last) {
    if (candidates.isEmpty()) {
      return null;
    }
    var best = matching(candidates, node -> node.isHealthy() && node.serving && node != last);
    if (best.isEmpty()) {
      best = matching(candidates, node -> node != last);
    }
    var eligible = best.isEmpty() ? candidates : best;
    var sameRegion = matching(eligible, this::isInRegion);
    return byWeight(sameRegion.isEmpty() ? eligible : sameRegion);
  }

  /**
   * Picks a node by weighted round robin. With weights 1, 1 and 2, the third node gets two of every
   * four requests.
   */
  private Endpoint byWeight(List<Endpoint> nodes) {
    var totalWeight = nodes.stream().mapToInt(node -> Math.max(1, node.readWeight)).sum();
    var remaining = Math.floorMod(turn++, totalWeight);
    for (var node : nodes) {
      remaining -= Math.max(1, node.readWeight);
      if (remaining < 0) {
        return node;
      }
    }
    throw new IllegalStateException("no node to choose from");
  }

  private @Nullable Endpoint nearest(List<Endpoint> candidates, @Nullable Endpoint last) {
    if (last != null || ThreadLocalRandom.current().nextDouble() < EXPLORE_RATIO) {
      return roundRobin(candidates, last);
    }
    return matching(candidates, node -> node.isHealthy() && node.serving).stream()
        .min(Comparator.comparingLong(node -> node.readRoundTrip.smoothed()))
        .orElseGet(() -> roundRobin(candidates, null));
  }

  private static List<Endpoint> matching(List<Endpoint> nodes, Predicate<Endpoint> filter) {
    return nodes.stream().filter(filter).toList();
  }
}
