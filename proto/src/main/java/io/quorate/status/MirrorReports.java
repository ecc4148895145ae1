package io.quorate.status;

import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.TopologyNode;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/** Combines and evaluates the reports that several nodes make about mirrors. */
public final class MirrorReports {
  /** The state of a mirror that receives the log of its upstream. */
  public static final String FOLLOWING = "following";

  /** The state of a mirror that needs or downloads a snapshot. */
  public static final String SYNCING = "syncing";

  /** The state of a mirror that cannot store entries until space is added. */
  public static final String DISK_FULL = "disk_full";

  /** The state of a mirror that applies no entries until it is upgraded or restarted. */
  public static final String HALTED = "halted";

  /** The state of a mirror with which its upstream has lost contact. */
  public static final String UNREACHABLE = "unreachable";

  /** The staleness above which a mirror causes a warning. */
  private static final long STALE_MS = 10_000;

  /** Orders the reports about one mirror from the oldest to the newest. */
  private static final Comparator<MirrorStatus> RECENCY =
      Comparator.comparing(MirrorReports::isReachable)
          .thenComparing(mirror -> mirror.getState().equals(FOLLOWING))
          .thenComparingLong(MirrorStatus::getTerm)
          .thenComparingLong(MirrorStatus::getAppliedIndex);

  private MirrorReports() {}

  /** Returns whether the node that made a report was in contact with the mirror. */
  public static boolean isReachable(MirrorStatus mirror) {
    return !mirror.getState().equals(UNREACHABLE);
  }

  /**
   * Returns the newest report about each mirror, sorted by name. Omits an unreachable mirror if
   * another one now runs at its address, as happens when a data directory is wiped.
   */
  public static List<MirrorStatus> merge(Collection<MirrorStatus> reports) {
    Map<String, MirrorStatus> newest = new HashMap<>();
    reports.forEach(it -> newest.merge(it.getNodeId(), it, BinaryOperator.maxBy(RECENCY)));
    Set<String> usedAddresses =
        newest.values().stream()
            .filter(MirrorReports::isReachable)
            .map(MirrorStatus::getAddress)
            .collect(Collectors.toSet());
    return newest.values().stream()
        .filter(it -> isReachable(it) || !usedAddresses.contains(it.getAddress()))
        .sorted(Comparator.comparing(MirrorStatus::getName).thenComparing(MirrorStatus::getNodeId))
        .toList();
  }

  /** Returns a warning if a mirror is not following its upstream, or if its data is stale. */
  public static Optional<String> warning(MirrorStatus mirror) {
    String prefix = "mirror " + mirror.getName() + " is ";
    if (!mirror.getState().equals(FOLLOWING)) {
      return Optional.of(
          prefix
              + mirror.getState()
              + (mirror.getReason().isEmpty() ? "" : ": " + mirror.getReason()));
    }
    return mirror.getStalenessMs() > STALE_MS
        ? Optional.of(
            prefix + "stale: its data is up to " + mirror.getStalenessMs() / 1000 + " s old")
        : Optional.empty();
  }

  /** Returns a mirror in the form in which it is announced to clients. */
  public static TopologyNode toTopologyNode(MirrorStatus mirror) {
    return TopologyNode.newBuilder()
        .setId(mirror.getNodeId())
        .setName(mirror.getName())
        .setAddress(mirror.getAddress())
        .setRegion(mirror.getRegion())
        .setReadWeight(mirror.getReadWeight())
        .setServing(mirror.getServesReads() && mirror.getReadWeight() > 0)
        .build();
  }
}
