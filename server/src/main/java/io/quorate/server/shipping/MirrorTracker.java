package io.quorate.server.shipping;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.status.MirrorReports;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/**
 * Tracks the mirrors that follow this node, directly or through other mirrors, and holds the log
 * entries that they need. A mirror that stops reporting is listed as unreachable for 10 minutes,
 * together with its descendants, unless it is reported elsewhere. Thread-safe.
 */
public final class MirrorTracker {
  /** The maximum number of mirrors that a node lists. Further ones work, but are not listed. */
  public static final int MAX_MIRRORS = 128;

  static final Duration SILENCE = Duration.ofSeconds(3);

  /** During a full sync, a mirror is heard from only when it starts to download a file. */
  private static final Duration SYNC_SILENCE = Duration.ofMinutes(1);

  private static final int MAX_REASON_CHARS = 300;
  private static final int MAX_STATUS_BYTES = 2048;

  /**
   * The latest report about a mirror.
   *
   * @param via the node ID of the directly connected mirror that sent the report
   * @param contactNanos the time of the last contact with that mirror
   * @param connected false if its stream has ended
   */
  private record Report(
      MirrorStatus status, String via, long reportedNanos, long contactNanos, boolean connected) {
    Report withContact(long nanos, boolean isConnected) {
      return new Report(status, via, reportedNanos, nanos, isConnected);
    }
  }

  private final RetentionHolds holds;
  private final LongSupplier nanoTime;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  @GuardedBy("this")
  private final Map<String, Report> reports = new HashMap<>();

  @GuardedBy("this")
  private List<MirrorStatus> elsewhere = List.of();

  private volatile List<TopologyNode> topology = List.of();

  public MirrorTracker(RetentionHolds holds, LongSupplier nanoTime) {
    this.holds = holds;
    this.nanoTime = nanoTime;
  }

  /** Returns the current status of the mirrors below this node, sorted by name. */
  public synchronized List<MirrorStatus> mirrors() {
    long now = nanoTime.getAsLong();
    reports.values().removeIf(it -> now - it.contactNanos() >= RetentionHolds.EXPIRY.toNanos());
    return MirrorReports.merge(reports.values().stream().map(it -> current(it, now)).toList());
  }

  /** Returns the reachable mirrors that this node knows, for {@code Topology.mirrors}. */
  public List<TopologyNode> topology() {
    return topology;
  }

  /** Registers a listener for changes of {@link #topology}. The listener must not block. */
  public void onTopologyChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Records the mirrors that follow other members, and forgets those that have moved there. */
  public void onReportedElsewhere(List<MirrorStatus> others) {
    synchronized (this) {
      elsewhere = others.stream().filter(MirrorReports::isReachable).toList();
      long now = nanoTime.getAsLong();
      for (MirrorStatus other : elsewhere) {
        Report own = reports.get(other.getNodeId());
        // Several members may list a mirror as syncing, while it downloads from only one of them.
        if (other.getState().equals(MirrorReports.FOLLOWING)
            && (own == null || !MirrorReports.isReachable(current(own, now)))) {
          forget(other.getNodeId());
        }
      }
    }
    refreshTopology();
  }

  /** Records the progress of a directly connected mirror and of its descendants. */
  synchronized void onProgress(MirrorStatus mirror, List<MirrorStatus> descendants) {
    String via = mirror.getNodeId();
    long now = nanoTime.getAsLong();
    reports.values().removeIf(it -> it.via().equals(via));
    put(mirror, via, now);
    holds.hold(holdName(via), mirror.getAppliedIndex());
    for (MirrorStatus descendant : descendants.stream().limit(MAX_MIRRORS).toList()) {
      String id = descendant.getNodeId();

      boolean reachable = MirrorReports.isReachable(descendant);
      // A mirror's former upstream keeps listing it as unreachable after it has moved.
      if (id.equals(via) || (!reachable && reports.containsKey(id))) {
        continue;
      }
      // Hold entries for descendants too, because they come here if their upstream fails.
      if (put(descendant, via, now) && descendant.getState().equals(MirrorReports.FOLLOWING)) {
        holds.hold(holdName(id), descendant.getAppliedIndex());
      }
    }
  }

  /** Records that a mirror cannot continue from this node's log. */
  synchronized void onFullSyncNeeded(MirrorStatus mirror, String reason) {
    put(
        mirror.toBuilder().setState(MirrorReports.SYNCING).setReason(reason).build(),
        mirror.getNodeId(),
        nanoTime.getAsLong());
    holds.release(holdName(mirror.getNodeId()));
  }

  /**
   * Records that a mirror is running but cannot apply entries. Its hold is not renewed, because the
   * condition may last indefinitely.
   */
  synchronized void onSuspended(MirrorStatus mirror) {
    put(mirror, mirror.getNodeId(), nanoTime.getAsLong());
  }

  /** Records that a mirror is downloading a snapshot, and holds the entries that follow it. */
  public synchronized void onDownload(String nodeId, long snapshotIndex) {
    holds.hold(holdName(nodeId), snapshotIndex);
    reports.computeIfPresent(nodeId, (_, it) -> it.withContact(nanoTime.getAsLong(), true));
  }

  /** Records that the stream of a directly connected mirror has ended. */
  synchronized void onDisconnected(String nodeId) {
    reports.replaceAll(
        (_, it) -> it.via().equals(nodeId) ? it.withContact(it.contactNanos(), false) : it);
  }

  /** Recomputes {@link #topology}, and notifies the listeners if it has changed. */
  void refreshTopology() {
    boolean changed;
    synchronized (this) {
      var known = new ArrayList<>(mirrors());
      known.addAll(elsewhere);
      List<TopologyNode> nodes =
          MirrorReports.merge(known).stream()
              .filter(MirrorReports::isReachable)
              .map(MirrorReports::toTopologyNode)
              .toList();
      changed = !nodes.equals(topology);
      topology = nodes;
    }
    if (changed) {
      listeners.forEach(Runnable::run);
    }
  }

  /** Stores a report, unless a limit prevents it. Directly connected mirrors take precedence. */
  @GuardedBy("this")
  @CanIgnoreReturnValue
  private boolean put(MirrorStatus status, String via, long now) {
    String id = status.getNodeId();
    String reason = status.getReason();
    if (reason.length() > MAX_REASON_CHARS) {
      status = status.toBuilder().setReason(reason.substring(0, MAX_REASON_CHARS) + "...").build();
    }
    if (status.getSerializedSize() > MAX_STATUS_BYTES) {
      return false;
    }
    if (!reports.containsKey(id) && reports.size() >= MAX_MIRRORS) {
      reports.values().stream()
          .filter(it ->
              !MirrorReports.isReachable(current(it, now))
                  || (id.equals(via) && !it.via().equals(it.status().getNodeId())))
          .max(Comparator.comparingLong(it -> now - it.contactNanos()))
          .ifPresent(it -> forget(it.status().getNodeId()));
      if (reports.size() >= MAX_MIRRORS) {
        return false;
      }
    }
    reports.put(id, new Report(status, via, now, now, true));
    return true;
  }

  private synchronized void forget(String nodeId) {
    reports.remove(nodeId);
    holds.release(holdName(nodeId));
  }

  /** Returns a reported status, adjusted for the time that has passed since. */
  private MirrorStatus current(Report report, long now) {
    MirrorStatus.Builder status = report.status().toBuilder();
    if (status.hasStalenessMs()) {
      status.setStalenessMs(status.getStalenessMs() + (now - report.reportedNanos()) / 1_000_000);
    }
    long silentNanos = now - report.contactNanos();
    boolean direct = report.via().equals(status.getNodeId());
    Duration limit =
        direct && status.getState().equals(MirrorReports.SYNCING) ? SYNC_SILENCE : SILENCE;
    if ((!report.connected() || silentNanos >= limit.toNanos())
        && MirrorReports.isReachable(report.status())) {
      status
          .setState(MirrorReports.UNREACHABLE)
          .setReason(
              "%s %d s ago"
                  .formatted(
                      direct
                          ? "it last reported to " + status.getUpstream()
                          : "a mirror above it is unreachable; it was last reported",
                      silentNanos / 1_000_000_000))
          .setServesReads(false)
          .clearLagEntries()
          .clearLagMs();
    }
    return status.build();
  }

  private static String holdName(String nodeId) {
    return "mirror-" + nodeId;
  }
}
