package io.quorate.server.request.load;

import static java.util.Comparator.comparingLong;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Iterables;
import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.ClientInfo;
import io.quorate.proto.v1.ClientList;
import io.quorate.proto.v1.DominantClient;
import io.quorate.proto.v1.LoadEntry;
import io.quorate.proto.v1.LoadFigures;
import io.quorate.proto.v1.LoadRanking;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.WatchGroup;
import io.quorate.proto.v1.WatchList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Merges partial reports: first those of a node's intervals, and then those of the nodes. */
public final class LoadReports {
  static final int MAX_ADDRESSES = 8;

  private static final ImmutableMap<String, ToLongFunction<LoadFigures>> FIGURES =
      ImmutableMap.of(
          "requests", LoadFigures::getRequests,
          "refused", LoadFigures::getRefused,
          "bytes", LoadFigures::getBytes,
          "time", LoadFigures::getExecutionMicros);

  private LoadReports() {}

  /** Merges everything but the slow requests, and passes each ranking through {@code finish}. */
  public static TopReport.Builder top(
      List<TopReport> parts, Measure measure, UnaryOperator<LoadRanking> finish) {
    Function<Function<TopReport, LoadRanking>, LoadRanking> merged =
        field -> finish.apply(rank(parts.stream().map(field).toList(), measure));
    return TopReport.newBuilder()
        .setWindowMs(parts.stream().mapToLong(TopReport::getWindowMs).max().orElse(0))
        .setTotal(sum(parts, TopReport::getTotal))
        .setClients(merged.apply(TopReport::getClients))
        .setUsers(merged.apply(TopReport::getUsers))
        .setKeys(merged.apply(TopReport::getKeys))
        .setPrefixes(merged.apply(TopReport::getPrefixes))
        .setCollections(merged.apply(TopReport::getCollections));
  }

  /** Returns the client with the largest share of each figure that is not 0. */
  public static List<DominantClient> dominantClients(List<TopReport> parts) {
    LoadFigures total = sum(parts, TopReport::getTotal);
    var clients = rank(parts.stream().map(TopReport::getClients).toList(), Measure.REQUESTS);
    List<DominantClient> dominant = new ArrayList<>();
    FIGURES.forEach((name, figure) ->
        clients.getEntriesList().stream()
            .filter(entry -> figure.applyAsLong(entry.getLoad()) > 0)
            .max(Comparator.comparing(LoadEntry::getLoad, comparingLong(figure)))
            .ifPresent(entry -> {
              float amount = figure.applyAsLong(entry.getLoad());
              dominant.add(
                  DominantClient.newBuilder()
                      .setFigure(name)
                      .setClient(entry.getClient())
                      .setPercent(Math.round(100 * amount / figure.applyAsLong(total)))
                      .build());
            }));
    return dominant;
  }

  static LoadRanking rank(List<LoadRanking> parts, Measure measure) {
    var ranking =
        LoadRanking.newBuilder().setEstimated(parts.stream().anyMatch(LoadRanking::getEstimated));
    groups(parts, LoadRanking::getEntriesList, it -> Map.entry(it.getClient(), it.getTarget()))
        .map(LoadReports::mergeEntries)
        .sorted(comparingLong(entry -> -measure.of(entry.getLoad())))
        .forEachOrdered(ranking::addEntries);
    return ranking.build();
  }

  private static LoadEntry mergeEntries(List<LoadEntry> same) {
    Map<ClientId, Long> amounts = new HashMap<>();
    same.forEach(it -> amounts.merge(it.getMainClient(), it.getMainClientAmount(), Long::sum));
    var main = Collections.max(amounts.entrySet(), Map.Entry.comparingByValue());
    return same.getFirst().toBuilder()
        .setLoad(sum(same, LoadEntry::getLoad))
        .setMainClient(main.getKey())
        .setMainClientAmount(main.getValue())
        .build();
  }

  public static ClientList.Builder clients(List<ClientList> parts, int limit) {
    List<ClientInfo> all =
        groups(parts, ClientList::getClientsList, ClientInfo::getClient)
            .map(LoadReports::mergeClients)
            .sorted(
                comparingLong(ClientInfo::getWatches)
                    .thenComparingLong(ClientInfo::getConnections)
                    .thenComparingLong(client -> client.getLoad().getRequests())
                    .reversed())
            .toList();
    boolean incomplete = parts.stream().anyMatch(ClientList::getMore);
    return ClientList.newBuilder()
        .addAllClients(Iterables.limit(all, limit))
        .setMore(incomplete || all.size() > limit)
        .setEstimated(incomplete || parts.stream().anyMatch(ClientList::getEstimated));
  }

  private static ClientInfo mergeClients(List<ClientInfo> same) {
    return ClientInfo.newBuilder()
        .setClient(same.getFirst().getClient())
        .addAllNodes(union(same, ClientInfo::getNodesList))
        .setConnections(same.stream().mapToInt(ClientInfo::getConnections).sum())
        .addAllAddresses(Iterables.limit(union(same, ClientInfo::getAddressesList), MAX_ADDRESSES))
        .setWatches(same.stream().mapToInt(ClientInfo::getWatches).sum())
        .setLoad(sum(same, ClientInfo::getLoad))
        .build();
  }

  public static WatchList.Builder watches(List<WatchList> parts, int limit) {
    List<WatchGroup> clients = rankWatches(parts, WatchList::getClientsList, Map.of());
    Map<ClientId, Integer> totals =
        clients.stream().collect(Collectors.toMap(WatchGroup::getClient, WatchGroup::getWatches));
    List<WatchGroup> targets = rankWatches(parts, WatchList::getTargetsList, totals);
    boolean incomplete = parts.stream().anyMatch(WatchList::getMore);
    return WatchList.newBuilder()
        .addAllClients(Iterables.limit(clients, limit))
        .addAllTargets(Iterables.limit(targets, limit))
        .setMore(incomplete || targets.size() > limit)
        .setEstimated(incomplete);
  }

  private static List<WatchGroup> rankWatches(
      List<WatchList> parts,
      Function<WatchList, List<WatchGroup>> field,
      Map<ClientId, Integer> totals) {
    return groups(parts, field, it -> Map.entry(it.getClient(), it.getTarget()))
        .map(LoadReports::mergeWatches)
        .sorted(
            comparingLong(WatchGroup::getWatches)
                // A client may leak one watch for each of many keys.
                .thenComparingLong(group -> totals.getOrDefault(group.getClient(), 0))
                .thenComparingLong(WatchGroup::getOldestMs)
                .reversed())
        .toList();
  }

  private static WatchGroup mergeWatches(List<WatchGroup> same) {
    return same.getFirst().toBuilder()
        .clearNodes()
        .addAllNodes(union(same, WatchGroup::getNodesList))
        .setWatches(same.stream().mapToInt(WatchGroup::getWatches).sum())
        .setEvents(same.stream().mapToLong(WatchGroup::getEvents).sum())
        .setOldestMs(same.stream().mapToLong(WatchGroup::getOldestMs).max().orElse(0))
        .build();
  }

  private static <P, R> Stream<List<R>> groups(
      List<P> parts, Function<P, List<R>> rows, Function<R, Object> key) {
    return parts.stream()
        .map(rows)
        .flatMap(List::stream)
        .collect(Collectors.groupingBy(key))
        .values()
        .stream();
  }

  private static <R> List<String> union(List<R> rows, Function<R, List<String>> field) {
    return rows.stream().map(field).flatMap(List::stream).distinct().sorted().toList();
  }

  private static <R> LoadFigures sum(List<R> rows, Function<R, LoadFigures> field) {
    Cost sum = Cost.ZERO;
    for (R row : rows) {
      LoadFigures load = field.apply(row);
      sum =
          sum.plus(
              new Cost(
                  load.getRequests(),
                  load.getBytes(),
                  load.getExecutionMicros() * 1000,
                  load.getScanned(),
                  load.getRefused()));
    }
    return sum.toProto();
  }
}
