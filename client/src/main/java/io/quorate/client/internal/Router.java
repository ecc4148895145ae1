package io.quorate.client.internal;

import io.quorate.client.ReadPreference;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Chooses the node for the next attempt of a call. Only touched by the loop. */
final class Router {
  /**
   * How often NEAREST asks another node, so that it notices when that has become the nearer one.
   */
  private static final double EXPLORE = 0.03;

  private final Members members;
  private final String region;
  private int turn;

  /**
   * @param region whose nodes are preferred for reads; empty = none
   */
  Router(Members members, String region) {
    this.members = members;
    this.region = region;
  }

  /** Null when there is none to send it to now. */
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
    // Any node takes a write and forwards it.
    return pick(ReadPreference.PRIMARY_PREFERRED, call.lastNode);
  }

  private @Nullable Endpoint pick(ReadPreference preference, @Nullable Endpoint last) {
    var leader = members.leader();
    if (preference == ReadPreference.PRIMARY_PREFERRED
        && leader != null
        && leader.isHealthy()
        && leader != last) {
      return leader; // The common case, without looking at the others.
    }
    var candidates = members.candidates();
    Predicate<Endpoint> primary = node -> node == leader;
    return switch (preference) {
      case PRIMARY -> leader != null && leader.isUp() ? leader : null;
      case PRIMARY_PREFERRED -> preferring(candidates, primary, last);
      case SECONDARY ->
          inTurn(
              matching(candidates, primary.negate().and(node -> node.member || node.standsIn)),
              last);
      case SECONDARY_PREFERRED -> preferring(candidates, primary.negate(), last);
      case NEAREST -> nearest(candidates, last);
    };
  }

  private @Nullable Endpoint preferring(
      List<Endpoint> candidates, Predicate<Endpoint> wanted, @Nullable Endpoint last) {
    var first =
        matching(candidates, wanted.and(node -> node.isHealthy() && node.serving && node != last));
    return inTurn(first.isEmpty() ? candidates : first, last);
  }

  /**
   * The next one, but not {@code last}, one that is suspected or one that does not serve, if there
   * are others.
   */
  private @Nullable Endpoint inTurn(List<Endpoint> candidates, @Nullable Endpoint last) {
    if (candidates.isEmpty()) {
      return null;
    }
    var best = matching(candidates, node -> node.isHealthy() && node.serving && node != last);
    if (best.isEmpty()) {
      best = matching(candidates, node -> node != last);
    }
    var among = best.isEmpty() ? candidates : best;
    var near = matching(among, node -> !region.isEmpty() && node.region.equals(region));
    return byWeight(near.isEmpty() ? among : near);
  }

  /** Of three nodes with weights 1, 1 and 2, the last one has two turns of four. */
  private Endpoint byWeight(List<Endpoint> nodes) {
    var turns = nodes.stream().mapToInt(node -> Math.max(1, node.readWeight)).sum();
    var left = Math.floorMod(turn++, turns);
    for (var node : nodes) {
      left -= Math.max(1, node.readWeight);
      if (left < 0) {
        return node;
      }
    }
    throw new IllegalStateException("no node to choose from");
  }

  private @Nullable Endpoint nearest(List<Endpoint> candidates, @Nullable Endpoint last) {
    if (last != null || ThreadLocalRandom.current().nextDouble() < EXPLORE) {
      return inTurn(candidates, last);
    }
    return matching(candidates, node -> node.isHealthy() && node.serving).stream()
        .min(Comparator.comparingLong(node -> node.reads.smoothed()))
        .orElseGet(() -> inTurn(candidates, null));
  }

  private static List<Endpoint> matching(List<Endpoint> nodes, Predicate<Endpoint> wanted) {
    return nodes.stream().filter(wanted).toList();
  }
}
