package io.quorate.e2e.etcd;

import static io.quorate.e2e.etcd.RandomRequests.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import io.quorate.etcd.proto.Compare;
import io.quorate.etcd.proto.DeleteRangeRequest;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchGrpc;
import io.quorate.etcd.proto.WatchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Compares requests that exceed the limits of the native API, over gRPC and the gateway. */
record LargeRequests(StorePair stores) {
  private static final int KEYS = 20_000;
  private static final long LEASE = 424_242;

  void run() {
    long ttl = Duration.ofDays(32).toSeconds();
    stores.call(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(ttl).build());
    for (int first = 0; first < KEYS; first += 125) {
      var txn = TxnRequest.newBuilder();
      for (int i = first; i < first + 125; i++) {
        var put = put("big/" + (100_000 + i), "v".repeat(i % 200));
        put.getRequestPutBuilder().setLease(i % 10 == 0 ? LEASE : 0);
        txn.addSuccess(put);
      }
      send(txn);
    }
    send(TxnRequest.newBuilder().addSuccess(put("big/" + "k".repeat(5_000), "long key")));
    long filled = stores.revision();
    ranges();
    transactions();
    var delete = RequestOp.newBuilder().setRequestDeleteRange(delete("big/", "big/112"));
    var missingLease = put("other", "");
    missingLease.getRequestPutBuilder().setLease(404_404);
    send(TxnRequest.newBuilder().addSuccess(delete).addSuccess(missingLease));
    send(TxnRequest.newBuilder().addSuccess(delete).addSuccess(get(all().setLimit(2))));
    long deleted = stores.revision();
    stores.call(KVGrpc.getDeleteRangeMethod(), delete("big/", "big0").setPrevKv(true).build());
    onBothProtocols(all().setRevision(filled).build());
    onBothProtocols(all().build());
    watch(deleted);
  }

  private void ranges() {
    onBothProtocols(all().build());
    onBothProtocols(all().setLimit(15_000).setKeysOnly(true).build());
    onBothProtocols(
        all()
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setMinModRevision(stores.revision() - 100)
            .build());
  }

  private void transactions() {
    var unchanged =
        Compare.newBuilder()
            .setKey(bytes("big/"))
            .setRangeEnd(bytes("big0"))
            .setTarget(Compare.CompareTarget.MOD)
            .setResult(Compare.CompareResult.LESS)
            .setModRevision(stores.revision() + 1);
    send(TxnRequest.newBuilder().addCompare(unchanged).addSuccess(put("other", "1")));
    send(TxnRequest.newBuilder().addSuccess(put("other", "2")).addSuccess(get(all().setLimit(1))));
    send(TxnRequest.newBuilder().addSuccess(put("other", "3")).addSuccess(get(all())));
    var empty = TxnRequest.newBuilder();
    var nested = TxnRequest.newBuilder();
    for (int i = 0; i < 90; i++) {
      String prefix = "none/" + i;
      empty.addCompare(unchanged.setKey(bytes(prefix + "/")).setRangeEnd(bytes(prefix + "0")));
      empty.addSuccessBuilder().setRequestDeleteRange(delete(prefix + "/", prefix + "0"));
      var inner = nested.addSuccessBuilder().getRequestTxnBuilder();
      for (int j = 0; j < 10; j++) {
        inner.addSuccess(put("nested/" + i + "/" + j, ""));
      }
    }
    send(empty);
    send(nested);
  }

  /** Compares the events of a large revision, which must arrive in one response. */
  private void watch(long revision) {
    var create =
        WatchCreateRequest.newBuilder()
            .setKey(bytes("big/"))
            .setRangeEnd(bytes("big/112"))
            .setStartRevision(revision)
            .setPrevKv(true);
    var request = WatchRequest.newBuilder().setCreateRequest(create).build();
    List<Function<Endpoint, ReplyStream>> protocols =
        List.of(
            store -> store.call(WatchGrpc.getWatchMethod(), request),
            stores.throughGateway("Watch", request));
    for (var open : protocols) {
      var events = new ArrayList<JsonNode>();
      for (Endpoint store : List.of(stores.etcd, stores.quorate)) {
        try (ReplyStream stream = open.apply(store)) {
          var _ = stream.next();
          events.add(Endpoint.unwrap(stream.next()).path("events"));
        }
      }
      assertEquals(12_000, events.getFirst().size());
      stores.compare("Watch", request, events.getFirst(), events.getLast());
    }
  }

  private void onBothProtocols(RangeRequest request) {
    compare(request, store -> store.call(KVGrpc.getRangeMethod(), request));
    compare(request, stores.throughGateway("Range", request));
  }

  private void compare(Message request, Function<Endpoint, ReplyStream> send) {
    Function<Endpoint, ObjectNode> reply =
        store -> KnownDifferences.normalize(request, send.apply(store).next());
    stores.compare("Range", request, reply.apply(stores.etcd), reply.apply(stores.quorate));
  }

  private void send(TxnRequest.Builder txn) {
    stores.call(KVGrpc.getTxnMethod(), txn.build());
  }

  private static RangeRequest.Builder all() {
    return RangeRequest.newBuilder().setKey(bytes("big/")).setRangeEnd(bytes("big0"));
  }

  private static RequestOp.Builder get(RangeRequest.Builder range) {
    return RequestOp.newBuilder().setRequestRange(range);
  }

  private static RequestOp.Builder put(String key, String value) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)));
  }

  private static DeleteRangeRequest.Builder delete(String start, String end) {
    return DeleteRangeRequest.newBuilder().setKey(bytes(start)).setRangeEnd(bytes(end));
  }
}
