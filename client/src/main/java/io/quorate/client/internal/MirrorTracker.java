package io.quorate.client.internal;

import io.quorate.client.Topology;
import io.quorate.proto.v1.TopologyNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Collects the mirrors that nodes announce, and decides which of them the client uses. A node may
 * know only some of the mirrors, so the latest report of each node is kept. Confined to the event
 * loop.
 */
final class MirrorTracker {
  private final Map<String, Endpoint> endpoints;
  private final Set<String> seeds;
  private final String region;

  /** The mirrors that each node last announced, by the ID of that node. */
  private final Map<String, List<TopologyNode>> reports = new LinkedHashMap<>();

  private List<Topology.Node> known = List.of();
  private boolean seededWithMember;

  /**
   * Creates a tracker.
   *
   * @param endpoints the client's endpoints by address, to which this class adds the wanted mirrors
   * @param seeds the addresses in the client's configuration
   * @param region the region whose mirrors the client discovers, or empty for none
   */
  MirrorTracker(Map<String, Endpoint> endpoints, Set<String> seeds, String region) {
    this.endpoints = endpoints;
    this.seeds = seeds;
    this.region = region;
  }

  /**
   * Returns whether the sender of a topology is a mirror. Mirrors choose their own IDs, so the list
   * of members takes precedence.
   */
  static boolean isFromMirror(io.quorate.proto.v1.Topology pushed) {
    Predicate<TopologyNode> isSender = node -> node.getId().equals(pushed.getSelf());
    return pushed.getMirrorsList().stream().anyMatch(isSender)
        && pushed.getNodesList().stream().noneMatch(isSender);
  }

  /**
   * Records the mirrors in a topology that a node has pushed, and updates their endpoints.
   *
   * @return the endpoints to which the client should connect now
   */
  List<Endpoint> update(Endpoint sender, io.quorate.proto.v1.Topology pushed) {
    seededWithMember |=
        (!sender.mirror && seeds.contains(sender.address()))
            || pushed.getNodesList().stream().anyMatch(node -> seeds.contains(node.getAddress()));
    // Discarding the reports of disconnected mirrors lets the client forget those that are gone.
    var reporters = endpoints.values().stream().filter(node -> node.member || node.isUp());
    reports.keySet().retainAll(reporters.map(node -> node.id).toList());
    reports.put(pushed.getSelf(), pushed.getMirrorsList());
    known = merge();
    var added = new ArrayList<Endpoint>();
    for (var mirror : known) {
      if (isWanted(mirror) && withId(mirror.id()).isEmpty()) {
        var node = endpoints.computeIfAbsent(mirror.address(), Endpoint::new);
        // The report may be outdated, so it does not change the identity of another known node.
        if (!node.isUp() && !node.member) {
          node.id = mirror.id();
          node.mirror = true;
          if (node.failures == 0) {
            added.add(node);
          }
        }
      }
      withId(mirror.id()).stream()
          .filter(node -> node.mirror)
          .forEach(node -> node.updateFrom(mirror));
    }
    return added;
  }

  private List<Endpoint> withId(String id) {
    return endpoints.values().stream().filter(node -> node.id.equals(id)).toList();
  }

  /** Merges the reports. A mirror's description of itself overrides all others. */
  private List<Topology.Node> merge() {
    var byId = new LinkedHashMap<String, TopologyNode>();
    reports.forEach((sender, mirrors) -> {
      for (var mirror : mirrors) {
        if (mirror.getId().equals(sender) || !byId.containsKey(mirror.getId())) {
          byId.put(mirror.getId(), mirror);
        }
      }
    });
    return byId.values().stream().map(ProtoDecoder::node).toList();
  }

  /** Returns all announced mirrors, including those that the client does not use. */
  List<Topology.Node> known() {
    return known;
  }

  /** Returns whether the endpoint is a wanted mirror, or a seed that may turn out to be one. */
  boolean uses(Endpoint node) {
    if (seeds.contains(node.address())) {
      return node.mirror || (node.id.isEmpty() && !seededWithMember);
    }
    return known.stream()
        .anyMatch(mirror -> mirror.address().equals(node.address()) && isWanted(mirror));
  }

  /** Returns whether the client should connect to a mirror. Other mirrors may be far away. */
  private boolean isWanted(Topology.Node mirror) {
    return seeds.contains(mirror.address()) || mirror.region().filter(region::equals).isPresent();
  }

  /** Returns whether the endpoint is a seed, and none of the seeds is known to be a member. */
  boolean isPreferredSeed(Endpoint node) {
    return !seededWithMember && seeds.contains(node.address());
  }
}
