package io.quorate.server.cluster.admin;

import static io.quorate.server.api.ClusterActivity.INTERVAL;

import io.quorate.proto.internal.v1.ActivityRequest;
import io.quorate.proto.internal.v1.LatencyBucket;
import io.quorate.proto.internal.v1.NodeActivity;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.RequestSample;
import io.quorate.server.api.ClusterActivity;
import io.quorate.server.api.ClusterActivity.ActivitySample;
import io.quorate.server.api.Deadline;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Merges the members' recent request samples into those of the cluster. Never blocks.
 *
 * @param local returns this node's samples that ended within a window
 */
public record ActivityService(
    Replicator replicator, PeerTransport peers, Function<Duration, NodeActivity> local) {
  /** Returns the cluster's samples that ended within the window. Does not need a leader. */
  public CompletableFuture<ClusterActivity> cluster(Duration window, Deadline deadline) {
    // Each node applies the window at a slightly different time. The extra interval ensures that
    // all of them return the oldest sample of the result.
    Duration requested = window.plus(INTERVAL);
    PeerFrame request =
        PeerFrame.newBuilder()
            .setActivityRequest(ActivityRequest.newBuilder().setWindowMs(requested.toMillis()))
            .build();
    NodeActivity own = local.apply(requested);
    return MemberResponses.collect(replicator, peers, request, deadline)
        .thenApply(
            others -> merge(others.after(own, PeerFrame::getActivity), others.missing(), window));
  }

  /**
   * Merges the samples of several nodes. The result ends with the last interval that all of them
   * have completed, so a returned sample does not grow later.
   *
   * @param nodes the nodes' samples; the times of the result follow the first node's clock
   * @param missing the names of the members that did not respond
   */
  public static ClusterActivity merge(
      List<NodeActivity> nodes, Collection<String> missing, Duration window) {
    long intervalMs = INTERVAL.toMillis();
    long now = nodes.getFirst().getWallMs();
    long complete = now;
    TreeMap<Long, List<RequestSample>> byTime = new TreeMap<>();
    for (NodeActivity node : nodes) {
      long skew = Math.round((double) (node.getWallMs() - now) / intervalMs) * intervalMs;
      for (RequestSample sample : node.getSamplesList()) {
        byTime.computeIfAbsent(sample.getTimeMs() - skew, _ -> new ArrayList<>()).add(sample);
      }
      if (node.getSamplesCount() > 0) {
        complete = Math.min(complete, node.getSamplesList().getLast().getTimeMs() - skew);
      }
    }
    return new ClusterActivity(
        intervalMs,
        missing.stream().sorted().toList(),
        byTime.headMap(complete, true).entrySet().stream()
            .filter(interval -> now - interval.getKey() < window.toMillis())
            .map(interval ->
                summarize(interval.getKey(), interval.getValue(), nodes.size() + missing.size()))
            .toList());
  }

  private static ActivitySample summarize(long timeMs, List<RequestSample> samples, int members) {
    List<LatencyBucket> writes = buckets(samples, RequestSample::getWritesList);
    List<LatencyBucket> reads = buckets(samples, RequestSample::getReadsList);
    return new ActivitySample(
        timeMs,
        perSecond(samples, sample -> count(sample.getWritesList())),
        perSecond(samples, sample -> count(sample.getReadsList())),
        perSecond(samples, RequestSample::getErrors),
        quantileMs(writes, 0.5),
        quantileMs(writes, 0.99),
        quantileMs(reads, 0.5),
        quantileMs(reads, 0.99),
        samples.size() < members);
  }

  private static double perSecond(
      List<RequestSample> samples, ToLongFunction<RequestSample> count) {
    double rate =
        samples.stream()
            .mapToDouble(sample -> 1000.0 * count.applyAsLong(sample) / sample.getDurationMs())
            .sum();
    return Math.round(rate * 100) / 100.0;
  }

  private static long count(List<LatencyBucket> buckets) {
    return buckets.stream().mapToLong(LatencyBucket::getCount).sum();
  }

  /** Returns the combined histogram of the samples, in ascending order of latency. */
  private static List<LatencyBucket> buckets(
      List<RequestSample> samples, Function<RequestSample, List<LatencyBucket>> histogram) {
    TreeMap<LatencyBucket, Long> counts =
        new TreeMap<>(
            Comparator.comparingLong(LatencyBucket::getUpperMicros)
                .thenComparingLong(LatencyBucket::getLowerMicros));
    for (RequestSample sample : samples) {
      histogram.apply(sample).forEach(bucket -> counts.merge(bucket, bucket.getCount(), Long::sum));
    }
    return counts.entrySet().stream()
        .map(bucket -> bucket.getKey().toBuilder().setCount(bucket.getValue()).build())
        .toList();
  }

  /** Interpolates within a bucket, like Prometheus' {@code histogram_quantile}. */
  private static @Nullable Double quantileMs(List<LatencyBucket> buckets, double quantile) {
    double rank = quantile * count(buckets);
    for (LatencyBucket bucket : buckets) {
      if (rank <= bucket.getCount()) {
        long width = bucket.getUpperMicros() - bucket.getLowerMicros();
        return Math.round(bucket.getLowerMicros() + width * rank / bucket.getCount()) / 1000.0;
      }
      rank -= bucket.getCount();
    }
    return null;
  }
}
