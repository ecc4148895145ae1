package io.quorate.client.internal;

import io.quorate.client.ReadPreference;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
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
      return pick(read.preference(), call.lastNode);
    }
    if (call.request instanceof Request.Connection connection) {
      return pick(connection.preference(), members.at(connection.except()));
    }
    // Any node accepts a write and forwards it to the leader.
    return pick(ReadPreference.PRIMARY_PREFERRED, call.lastNode);
  }

  private @Nullable Endpoint pick(ReadPreference preference, @Nullable Endpoint last) {
    var leader = members.leader();
    if (preference == ReadPreference.PRIMARY_PREFERRED
        && leader != null
        && leader.isHealthy()
        && leader != last) {
      // Return the healthy leader at once, so that the common case does not build a candidate
      // list.
      return leader;
    }
    var candidates = members.candidates();
    Predicate<Endpoint> primary = node -> node == leader;
    return switch (preference) {
      case PRIMARY -> leader != null && leader.isUp() ? leader : null;
      case PRIMARY_PREFERRED -> preferring(candidates, primary, last);
      case SECONDARY ->
          roundRobin(
              matching(candidates, primary.negate().and(node -> node.member || node.substitute)),
              last);
      case SECONDARY_PREFERRED -> preferring(candidates, primary.negate(), last);
      case NEAREST -> nearest(candidates, last);
    };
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
    var sameRegion = matching(eligible, node -> !region.isEmpty() && node.region.equals(region));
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
