package io.quorate.e2e.etcd;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Sets;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.WatchCancelRequest;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Keeps the same watches on one stream to each store, and compares what they deliver. Events arrive
 * asynchronously, so a cancellation or a compaction must follow {@link #catchUp}.
 */
final class WatchComparison implements AutoCloseable {
  /** A watch on each gateway that repeats the gRPC watch {@code id}, and so has as many events. */
  private record GatewayWatch(long id, WatchTranscript etcd, WatchTranscript quorate) {}

  private final StorePair stores;
  private final SplittableRandom random;
  private final WatchTranscript etcd;
  private final WatchTranscript quorate;
  private final Map<Long, WatchCreateRequest> watches = new TreeMap<>();
  private final List<Long> compacted = new ArrayList<>();
  private final List<GatewayWatch> gatewayWatches = new ArrayList<>();
  private long latestStart;

  /** Opens the streams. Watch 0 covers all keys and is never canceled. */
  WatchComparison(StorePair stores, SplittableRandom random) {
    this.stores = stores;
    this.random = random;
    etcd = new WatchTranscript(stores.etcd.openWatchStream());
    quorate = new WatchTranscript(stores.quorate.openWatchStream());
    var all = RandomRequests.bytes("\0");
    create(WatchCreateRequest.newBuilder().setKey(all).setRangeEnd(all).setPrevKv(true).build());
  }

  void create(WatchCreateRequest watch) {
    var request = WatchRequest.newBuilder().setCreateRequest(watch).build();
    send(request);
    long id = etcd.awaitCreated(watch);
    assertEquals(id, quorate.awaitCreated(watch), () -> "the ID of the watch " + watch);
    if (id == WatchTranscript.NO_WATCH) return;
    watches.put(id, watch);
    long start = watch.getStartRevision();
    latestStart = Math.max(latestStart, start);
    if (start > 0 && start < stores.compactRevision()) {
      compacted.add(id);
    } else if (start > 0 && start != stores.revision() + 1) {
      stores.reach(start > stores.revision() ? "Watch from the future" : "Watch from the past");
    }
    if (random.nextInt(6) == 0) {
      var post = stores.throughGateway("Watch", request).andThen(WatchTranscript::new);
      stores.countRequest();
      var copy = new GatewayWatch(id, post.apply(stores.etcd), post.apply(stores.quorate));
      copy.etcd.awaitCreated(watch);
      copy.quorate.awaitCreated(watch);
      gatewayWatches.add(copy);
    }
  }

  /** Waits for all outstanding events, compares them, and cancels about half of the watches. */
  void catchUp() {
    // A new revision distinguishes the next progress reply from the earlier ones. etcd sends none
    // while the stream has a watch that starts in the future, or a compacted one.
    do {
      stores.call(
          KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(RandomRequests.bytes("b")).build());
    } while (stores.revision() < latestStart);
    for (long id : compacted) {
      awaitItems(id, 2);
      cancel(id);
    }
    stores.countRequest();
    quorate.awaitProgress(stores.revision());
    etcd.awaitProgress(stores.revision());
    gatewayWatches.forEach(this::finish);
    gatewayWatches.clear();

    var canceled = new ArrayList<>(compacted);
    compacted.clear();
    sendCancel(Long.MAX_VALUE); // An unknown watch gets no reply.
    for (long id : watches.keySet()) {
      if (id != 0 && !canceled.contains(id) && random.nextBoolean()) {
        cancel(id);
        canceled.add(id);
      }
    }
    for (long id : Sets.union(etcd.ids(), quorate.ids()).immutableCopy()) {
      compare(id, etcd.items(id), quorate.items(id));
    }
    canceled.forEach(watches::remove);
    etcd.clear();
    quorate.clear();
  }

  private void finish(GatewayWatch watch) {
    long id = requireNonNull(watches.get(watch.id)).getWatchId();
    boolean failed = compacted.contains(watch.id);
    watch.etcd.awaitItems(id, failed ? 2 : etcd.items(watch.id).size());
    watch.quorate.awaitItems(id, failed ? 2 : quorate.items(watch.id).size());
    compare(watch.id, watch.etcd.items(id), watch.quorate.items(id));
    watch.etcd.stream.close();
    watch.quorate.stream.close();
  }

  private void compare(long id, List<ObjectNode> expected, List<ObjectNode> actual) {
    var request = watches.getOrDefault(id, WatchCreateRequest.getDefaultInstance());
    for (int i = 0; i < Math.max(expected.size(), actual.size()); i++) {
      stores.compare("Watch", request, item(expected, i), item(actual, i));
      if (!item(expected, i).equals(item(actual, i))) return;
    }
  }

  private static JsonNode item(List<ObjectNode> items, int index) {
    return index < items.size() ? items.get(index) : NullNode.getInstance();
  }

  private void cancel(long id) {
    sendCancel(id);
    for (var store : List.of(etcd, quorate)) store.awaitItems(id, store.items(id).size() + 1);
  }

  private void sendCancel(long id) {
    send(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build());
  }

  private void awaitItems(long id, int count) {
    etcd.awaitItems(id, count);
    quorate.awaitItems(id, count);
  }

  private void send(WatchRequest request) {
    stores.countRequest();
    etcd.stream.send(request);
    quorate.stream.send(request);
  }

  @Override
  public void close() {
    etcd.stream.close();
    quorate.stream.close();
  }
}
