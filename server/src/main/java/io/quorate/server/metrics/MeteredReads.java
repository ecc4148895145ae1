package io.quorate.server.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** Decorates a {@link ReadApi} with one timer for each operation, consistency level and outcome. */
final class MeteredReads implements ReadApi {
  private record Kind(ReadRequest.KindCase operation, Consistency consistency) {}

  private final ReadApi reads;
  private final MeterRegistry registry;
  private final Map<Kind, OutcomeTimers> outcomes = new ConcurrentHashMap<>();

  MeteredReads(ReadApi reads, MeterRegistry registry) {
    this.reads = reads;
    this.registry = registry;
    // Export the histograms of the most common reads before the first request.
    for (var operation : List.of(ReadRequest.KindCase.GET, ReadRequest.KindCase.SCAN)) {
      var _ = outcomes(operation, ReadOptions.getDefaultInstance());
    }
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    return outcomes(request.getKindCase(), request.getOptions())
        .time(() -> reads.read(request, context));
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    OutcomeTimers common = outcomes(ReadRequest.KindCase.GET, gets.getFirst().getOptions());
    long start = System.nanoTime();
    var replies = new ArrayList<CompletableFuture<ReadReply>>(gets.size());
    for (CompletableFuture<ReadReply> reply : reads.readAll(gets, context, replyExecutor)) {
      replies.add(common.time(start, reply));
    }
    return replies;
  }

  private OutcomeTimers outcomes(ReadRequest.KindCase operation, ReadOptions options) {
    return outcomes.computeIfAbsent(
        new Kind(operation, options.getConsistency()),
        kind ->
            new OutcomeTimers(
                registry,
                "quorate.read",
                "Latency of reads served by this node",
                Tags.of(
                    "operation", kind.operation().name().toLowerCase(Locale.ROOT),
                    "consistency", kind.consistency().name().toLowerCase(Locale.ROOT))));
  }
}
