package io.quorate.server.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Reads with a timer per operation, consistency level and outcome. A streamed scan counts until it
 * is opened.
 */
final class MeteredReads implements ReadApi {
  private record Kind(ReadRequest.KindCase operation, Consistency consistency) {}

  private final ReadApi reads;
  private final MeterRegistry registry;
  private final Map<Kind, OutcomeTimers> outcomes = new ConcurrentHashMap<>();

  MeteredReads(ReadApi reads, MeterRegistry registry) {
    this.reads = reads;
    this.registry = registry;
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call) {
    return outcomes(request.getKindCase(), request.getOptions())
        .time(() -> reads.read(request, call));
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext call, Executor answering) {
    OutcomeTimers common = outcomes(ReadRequest.KindCase.GET, gets.getFirst().getOptions());
    long start = System.nanoTime();
    var answers = new ArrayList<CompletableFuture<ReadReply>>(gets.size());
    for (CompletableFuture<ReadReply> answer : reads.readAll(gets, call, answering)) {
      answers.add(common.time(start, answer));
    }
    return answers;
  }

  @Override
  public CompletableFuture<PinnedScan> scan(ScanRequest request, RequestContext call) {
    return outcomes(ReadRequest.KindCase.SCAN, request.getOptions())
        .time(() -> reads.scan(request, call));
  }

  private OutcomeTimers outcomes(ReadRequest.KindCase operation, ReadOptions options) {
    return outcomes.computeIfAbsent(
        new Kind(operation, options.getConsistency()),
        kind ->
            new OutcomeTimers(
                registry,
                "quorate.read",
                "Reads served by this node, until their answer",
                Tags.of(
                    "operation", kind.operation().name().toLowerCase(Locale.ROOT),
                    "consistency", kind.consistency().name().toLowerCase(Locale.ROOT))));
  }
}
