package io.quorate.server.request.load;

import com.google.common.collect.Iterables;
import io.quorate.proto.internal.v1.LoadQuery;
import io.quorate.proto.internal.v1.NodeLoad;
import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.ClientInfo;
import io.quorate.proto.v1.ClientList;
import io.quorate.proto.v1.LoadFigures;
import io.quorate.proto.v1.LoadRanking;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.TopRequest;
import io.quorate.proto.v1.WatchGroup;
import io.quorate.proto.v1.WatchList;
import io.quorate.server.api.Caller;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Keeps one node's load of the last minute, its slow requests and its open watches. Thread-safe.
 */
public final class LoadTracker {
  /** The maximum length of each list in a report. */
  public static final int MAX_LIMIT = 1000;

  private static final long INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();
  private static final int INTERVALS = 6;

  final Set<TrackedWatch> watches = ConcurrentHashMap.newKeySet();
  final SlowRequests slow;
  final long slowNanos;

  private final String node;
  private final LongSupplier nanoTime;
  private final long startNanos;

  /** Aligns the intervals with the wall clock, so that all nodes report the same period. */
  private final long originNanos;

  /** The latest intervals that had any load, newest first. */
  private volatile List<LoadInterval> intervals = List.of(new LoadInterval(0));

  private volatile Supplier<List<Caller>> streams = List::of;

  public LoadTracker(String node, Duration slowThreshold, LongSupplier nanoTime) {
    this.node = node;
    this.slow = new SlowRequests(node);
    this.slowNanos = slowThreshold.toNanos();
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
    this.originNanos =
        startNanos - (TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis()) % INTERVAL_NANOS);
  }

  /** Wraps an API so that its requests are tracked. Authorization and tracing must precede it. */
  public KvApi decorate(KvApi api) {
    var tracked = new TrackedKv(api, this);
    return new KvApi(tracked, tracked, tracked);
  }

  /** Sets the source of the open request streams, through which idle clients are listed. */
  public void setStreams(Supplier<List<Caller>> callers) {
    streams = callers;
  }

  /** Counts a request that was refused before it reached the {@linkplain #decorate tracked API}. */
  public void addRefused(Caller caller) {
    add(caller.id(), List.of(), Cost.REFUSED, now());
  }

  long now() {
    return nanoTime.getAsLong();
  }

  void add(ClientId client, List<Target> targets, Cost cost, long nowNanos) {
    long number = (nowNanos - originNanos) / INTERVAL_NANOS;
    LoadInterval latest = intervals.getFirst();
    (latest.number >= number ? latest : advanceTo(number)).add(client, targets, cost);
  }

  private synchronized LoadInterval advanceTo(long number) {
    List<LoadInterval> earlier = intervals;
    if (earlier.getFirst().number < number) {
      intervals =
          Stream.concat(Stream.of(new LoadInterval(number)), earlier.stream())
              .limit(INTERVALS)
              .toList();
    }
    return intervals.getFirst();
  }

  /** Returns this node's part of a report. Takes too long for an event loop. */
  public NodeLoad report(LoadQuery query) {
    long now = now();
    long first = (now - originNanos) / INTERVAL_NANOS - INTERVALS + 1;
    List<LoadInterval> window = intervals.stream().filter(it -> it.number >= first).toList();
    long windowNanos = Math.min(now - startNanos, now - originNanos - first * INTERVAL_NANOS);
    var load = NodeLoad.newBuilder().setNode(node);
    switch (query.getKindCase()) {
      case TOP -> load.setTop(top(query.getTop(), window, windowNanos));
      case CLIENTS ->
          load.setClients(clients(selector(query, query.getClients().getClient()), window));
      case WATCHES -> load.setWatches(watches(selector(query, query.getWatches().getClient())));
      case KIND_NOT_SET ->
          throw RequestException.invalid("this version does not support the report");
    }
    return load.build();
  }

  private static Predicate<ClientId> selector(LoadQuery query, String wanted) {
    return client ->
        (!query.hasUser() || query.getUser().equals(client.getUser()))
            && (wanted.isEmpty()
                || List.of(client.getName(), client.getUser(), client.getHost()).contains(wanted));
  }

  private TopReport top(TopRequest request, List<LoadInterval> window, long windowNanos) {
    Measure measure = Measure.parse(request.getSort());
    List<TopReport> parts = window.stream().map(interval -> interval.report(measure)).toList();
    int limit = Math.max(HeavyHitters.CAPACITY, request.getLimit());
    return LoadReports.top(
            parts,
            measure,
            all -> {
              var ranking =
                  LoadRanking.newBuilder()
                      .setEstimated(all.getEstimated() || all.getEntriesCount() > limit);
              return ranking.addAllEntries(Iterables.limit(all.getEntriesList(), limit)).build();
            })
        // No client is cut off, because any of them may dominate another figure.
        .setClients(LoadReports.rank(parts.stream().map(TopReport::getClients).toList(), measure))
        .setWindowMs(Math.max(1, TimeUnit.NANOSECONDS.toMillis(windowNanos)))
        .addAllSlowRequests(slow.recent())
        .build();
  }

  private ClientList clients(Predicate<ClientId> selected, List<LoadInterval> window) {
    Map<ClientId, ClientInfo.Builder> clients = new HashMap<>();
    Function<ClientId, ClientInfo.Builder> entryOf =
        id ->
            clients.computeIfAbsent(
                id,
                _ ->
                    ClientInfo.newBuilder()
                        .setClient(id)
                        .addNodes(node)
                        .setLoad(LoadFigures.getDefaultInstance()));
    Set<Caller> connections = new HashSet<>(streams.get());
    for (TrackedWatch watch : watches) {
      connections.add(watch.caller);
      ClientInfo.Builder client = entryOf.apply(watch.client);
      client.setWatches(client.getWatches() + 1);
    }
    for (Caller connection : connections) {
      ClientInfo.Builder client = entryOf.apply(connection.id());
      client.setConnections(client.getConnections() + 1);
      if (client.getAddressesCount() < LoadReports.MAX_ADDRESSES) {
        client.addAddresses(connection.clientAddress());
      }
    }
    LoadRanking load =
        LoadReports.rank(window.stream().map(LoadInterval::clients).toList(), Measure.REQUESTS);
    load.getEntriesList()
        .forEach(entry -> entryOf.apply(entry.getClient()).setLoad(entry.getLoad()));
    var list = ClientList.newBuilder().setEstimated(load.getEstimated());
    clients.values().stream().filter(it -> selected.test(it.getClient())).forEach(list::addClients);
    return LoadReports.clients(List.of(list.build()), MAX_LIMIT).build();
  }

  private WatchList watches(Predicate<ClientId> selected) {
    var list = WatchList.newBuilder();
    for (TrackedWatch watch : watches) {
      if (selected.test(watch.client)) {
        WatchGroup one = watch.describe(node);
        list.addTargets(one).addClients(one.toBuilder().clearTarget());
      }
    }
    return LoadReports.watches(List.of(list.build()), MAX_LIMIT).build();
  }
}
