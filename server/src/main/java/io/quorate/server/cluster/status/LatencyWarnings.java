package io.quorate.server.cluster.status;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PeerConnectionStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Produces warnings for pairs of nodes in the same region that have an unexpectedly high round-trip
 * time.
 */
final class LatencyWarnings {
  /** The highest round-trip time, in microseconds, that is expected within a region. */
  private static final long MAX_ROUND_TRIP_US = 1000;

  private LatencyWarnings() {}

  static List<String> warnings(Collection<NodeStatus> nodes) {
    List<String> warnings = new ArrayList<>();
    for (NodeStatus from :
        nodes.stream().sorted(Comparator.comparing(NodeStatus::getId)).toList()) {
      for (PeerConnectionStatus connection : from.getPeerConnectionsList()) {
        nodes.stream()
            .filter(to -> to.getNodeId().equals(connection.getPeerId()))
            // Compare the IDs so that each pair of nodes is reported only once.
            .filter(to -> from.getId().compareTo(to.getId()) < 0)
            .filter(to -> !to.getRegion().isEmpty() && to.getRegion().equals(from.getRegion()))
            .filter(to -> connection.getRoundTripUs() > MAX_ROUND_TRIP_US)
            .forEach(to -> warnings.add(warning(from, to, connection.getRoundTripUs())));
      }
    }
    return warnings;
  }

  private static String warning(NodeStatus from, NodeStatus to, long microseconds) {
    return "%s and %s in region %s have a round-trip time of %d.%d ms, which adds to write latency"
        .formatted(
            from.getId(),
            to.getId(),
            from.getRegion(),
            microseconds / 1000,
            microseconds % 1000 / 100);
  }
}
