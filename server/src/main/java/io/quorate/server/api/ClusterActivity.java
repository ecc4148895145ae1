package io.quorate.server.api;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The recent throughput and latency of client requests, across the members of a cluster. */
public record ClusterActivity(
    @JsonPropertyDescription("the length of a sample") long intervalMs,
    @JsonPropertyDescription("the names of the members whose requests are not included")
        List<String> missing,
    @JsonPropertyDescription("the samples, oldest first") List<ActivitySample> samples) {
  /** The length of a sample. Samples end at multiples of it on the wall clock. */
  public static final Duration INTERVAL = Duration.ofSeconds(2);

  /** How long a node keeps its samples. */
  public static final Duration RETENTION = Duration.ofMinutes(15);

  private static final String LATENCY =
      "an estimate from histogram buckets; absent if there were no such requests";

  /** The requests that completed in one interval. */
  public record ActivitySample(
      @JsonPropertyDescription("the end of the interval, in milliseconds since 1970") long timeMs,
      double writesPerSecond,
      double readsPerSecond,
      @JsonPropertyDescription("the requests that failed through no fault of the client")
          double errorsPerSecond,
      @JsonPropertyDescription(LATENCY) @Nullable Double writeP50Ms,
      @JsonPropertyDescription(LATENCY) @Nullable Double writeP99Ms,
      @JsonPropertyDescription(LATENCY) @Nullable Double readP50Ms,
      @JsonPropertyDescription(LATENCY) @Nullable Double readP99Ms,
      @JsonPropertyDescription(
              "whether the rates may be too low, because a member has no sample for the interval")
          boolean partial) {}
}
