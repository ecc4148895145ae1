package io.quorate.server.metrics;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.status.MirrorReports;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Registers the meters of a mirror, and of a node that ships its log to mirrors. */
public final class MirrorMetrics {
  private final Meters meters;

  MirrorMetrics(Meters meters) {
    this.meters = meters;
  }

  /**
   * Registers the meters of a node that is a mirror.
   *
   * @param hasUpstream false for a file-based replica
   */
  public void mirror(Supplier<MirrorStatus> status, boolean hasUpstream) {
    meters.flag(
        "quorate.mirror.serving",
        "1 if this mirror is ready to serve reads",
        () -> status.get().getServesReads());
    meters.counter(
        "quorate.mirror.full.syncs",
        "Times that this mirror has replaced its data with a snapshot",
        () -> status.get().getFullSyncs());
    if (!hasUpstream) {
      return;
    }
    meters.gauge(
        "quorate.mirror.staleness.seconds",
        "Upper bound on the age of this mirror's data, measured from the leader; +Inf if unknown",
        () -> {
          MirrorStatus now = status.get();
          return now.hasStalenessMs() ? now.getStalenessMs() / 1e3 : Double.POSITIVE_INFINITY;
        });
    meters.flag(
        "quorate.mirror.connected",
        "1 if this mirror receives the log of an upstream",
        () -> status.get().getState().equals(MirrorReports.FOLLOWING));
    meters.counter(
        "quorate.mirror.received.bytes",
        "Log and snapshot bytes that this mirror has received",
        () -> status.get().getBytesReceived());
  }

  /**
   * Registers the meters for the mirrors that follow this node.
   *
   * @param below supplies the status of the mirrors below this node, at any depth
   */
  public void logShipping(
      LongSupplier bytesSent, IntSupplier connected, Supplier<List<MirrorStatus>> below) {
    MultiGauge lag =
        meters.multiGauge(
            "quorate.shipping.lag.seconds",
            "Time by which a mirror below this node trails its own upstream");
    meters.beforeScrape(() ->
        lag.register(
            below.get().stream()
                .filter(MirrorStatus::hasLagMs)
                .map(it -> MultiGauge.Row.of(Tags.of("mirror", it.getName()), it.getLagMs() / 1e3))
                .toList(),
            true));
    meters.counter("quorate.shipping.sent.bytes", "Log bytes sent to mirrors", bytesSent);
    meters.gauge(
        "quorate.shipping.connected.mirrors",
        "Mirrors that follow this node directly",
        connected::getAsInt);
  }
}
