package io.quorate.server.cluster.admin;

import io.quorate.proto.internal.v1.LoadQuery;
import io.quorate.proto.internal.v1.NodeLoad;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.ClientList;
import io.quorate.proto.v1.ClientsRequest;
import io.quorate.proto.v1.LoadCoverage;
import io.quorate.proto.v1.LoadEntry;
import io.quorate.proto.v1.LoadRanking;
import io.quorate.proto.v1.SlowRequest;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.TopRequest;
import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.proto.v1.WatchGroup;
import io.quorate.proto.v1.WatchList;
import io.quorate.proto.v1.WatchesRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.request.load.LoadReports;
import io.quorate.server.request.load.LoadTracker;
import io.quorate.server.request.load.Measure;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.NameFilter;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Merges the nodes' load reports, and removes the names that the caller may not see.
 *
 * @param members sends a request to the other members
 */
public record LoadService(
    LoadTracker local,
    BiFunction<PeerFrame, Deadline, CompletableFuture<MemberResponses>> members,
    Supplier<Topology> topology,
    Authorizer authorizer) {
  private static final int TOP_LIMIT = 10;
  private static final int LIST_LIMIT = 100;
  private static final int MAX_CLIENT_LENGTH = 256;

  private record Parts<T>(List<T> reports, LoadCoverage coverage, NameFilter names) {}

  public CompletableFuture<TopReport> top(TopRequest request, RequestContext context) {
    int limit = limit(request.getLimit(), TOP_LIMIT);
    Measure measure = Measure.parse(request.getSort());
    return collect(LoadQuery.newBuilder().setTop(request), NodeLoad::getTop, context)
        .thenApply(parts -> {
          var report =
              LoadReports.top(
                  parts.reports, measure, all -> visible(all, measure, limit, parts.names));
          parts.reports.stream()
              .flatMap(part -> part.getSlowRequestsList().stream())
              .sorted(Comparator.comparingLong(SlowRequest::getTimeMs).reversed())
              .limit(limit)
              .forEachOrdered(slow -> report.addSlowRequests(visible(slow, parts.names)));
          LoadReports.dominantClients(parts.reports).stream()
              .filter(dominant -> parts.names.allows(dominant.getClient()))
              .forEachOrdered(report::addDominantClients);
          return report.setCoverage(parts.coverage).build();
        });
  }

  private static LoadRanking visible(
      LoadRanking all, Measure measure, int limit, NameFilter names) {
    var ranking = all.toBuilder().clearEntries();
    all.getEntriesList().stream()
        .filter(it -> measure.of(it.getLoad()) > 0)
        .filter(it -> it.hasClient() ? names.allows(it.getClient()) : names.allows(it.getTarget()))
        .limit(limit)
        .forEachOrdered(ranking::addEntries);
    for (LoadEntry.Builder entry : ranking.getEntriesBuilderList()) {
      if (2 * entry.getMainClientAmount() <= measure.of(entry.getLoad())
          || entry.getMainClient().equals(entry.getClient())
          || !names.allows(entry.getMainClient())) {
        entry.clearMainClient().clearMainClientAmount();
      }
    }
    return ranking.build();
  }

  private static SlowRequest visible(SlowRequest request, NameFilter names) {
    SlowRequest.Builder shown = request.toBuilder();
    if (!names.allows(request.getClient())) {
      shown.clearClient();
    }
    if (!names.allows(request.getTarget())) {
      shown.clearTarget().clearFields();
    }
    return shown.build();
  }

  public CompletableFuture<ClientList> clients(ClientsRequest request, RequestContext context) {
    int limit = validate(request.getClient(), request.getLimit());
    return collect(LoadQuery.newBuilder().setClients(request), NodeLoad::getClients, context)
        .thenApply(
            parts -> LoadReports.clients(parts.reports, limit).setCoverage(parts.coverage).build());
  }

  public CompletableFuture<WatchList> watches(WatchesRequest request, RequestContext context) {
    int limit = validate(request.getClient(), request.getLimit());
    return collect(LoadQuery.newBuilder().setWatches(request), NodeLoad::getWatches, context)
        .thenApply(parts -> {
          WatchList.Builder list = LoadReports.watches(parts.reports, limit);
          list.getTargetsBuilderList().stream()
              .filter(group -> !parts.names.allows(group.getTarget()))
              .forEach(WatchGroup.Builder::clearTarget);
          return list.setCoverage(parts.coverage).build();
        });
  }

  /** Checks a request, and returns its limit. */
  private static int validate(String client, int limit) {
    if (client.length() > MAX_CLIENT_LENGTH) {
      throw RequestException.invalid(
          "client must have at most " + MAX_CLIENT_LENGTH + " characters");
    }
    return limit(limit, LIST_LIMIT);
  }

  private static int limit(int requested, int standard) {
    return RequestException.checkCount("limit", requested, standard, LoadTracker.MAX_LIMIT);
  }

  private <T> CompletableFuture<Parts<T>> collect(
      LoadQuery.Builder query, Function<NodeLoad, T> field, RequestContext context) {
    var names = new NameFilter(authorizer, context.caller());
    names.onlyUser().ifPresent(query::setUser);
    var responses =
        members.apply(PeerFrame.newBuilder().setLoadQuery(query).build(), context.deadline());
    NodeLoad own = local.report(query.build());
    return responses.thenApplyAsync(
        others -> {
          List<NodeLoad> nodes = others.after(own, PeerFrame::getLoad);
          List<String> included = nodes.stream().map(NodeLoad::getNode).sorted().toList();
          var coverage =
              LoadCoverage.newBuilder()
                  .addAllNodes(included)
                  .addAllMissing(others.missing())
                  .setRestricted(query.hasUser());
          Topology known = topology.get();
          Stream.concat(known.getNodesList().stream(), known.getMirrorsList().stream())
              .map(TopologyNode::getName)
              .filter(name -> !included.contains(name) && !others.missing().contains(name))
              .sorted()
              .forEachOrdered(coverage::addExcluded);
          return new Parts<>(nodes.stream().map(field).toList(), coverage.build(), names);
        },
        AsyncCalls.VIRTUAL_THREADS);
  }
}
