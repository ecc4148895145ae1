package io.quorate.e2e.etcd;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.quorate.etcd.proto.CompactionRequest;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.LeaseKeepAliveRequest;
import io.quorate.etcd.proto.LeaseLeasesRequest;
import io.quorate.etcd.proto.LeaseTimeToLiveRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.WatchCreateRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Everything that {@link EtcdDifferentialIT} does not require to be equal, with the reasons. Prefer
 * changing Quorate to adding an entry.
 */
final class KnownDifferences {
  /**
   * The most keys that a request sorts by anything but the key. Go's sort is stable only up to this
   * size, so the order of ties in a larger reply from etcd is arbitrary.
   */
  static final int MAX_SORTED_KEYS = 12;

  private KnownDifferences() {}

  /**
   * Excludes revision 0 before the first compaction. It removes nothing, and etcd accepts it only
   * once, but Quorate stores 0 for "never compacted".
   *
   * <p>Also excludes the revisions of transactions. etcd keeps only one change per key at the
   * compaction revision, whereas a watch that starts there receives all changes from Quorate.
   */
  static boolean isComparable(CompactionRequest request, StorePair stores) {
    return request.getRevision() == 0
        ? stores.compactRevision() > 0
        : !stores.isTransaction(request.getRevision());
  }

  /** Returns requests that etcd accepts, and that Quorate must refuse without any change. */
  static List<Map.Entry<MethodDescriptor<?, ?>, Message>> refusals(long revision) {
    var key = RandomRequests.bytes("a");
    var put = RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key));
    var pastRead =
        RequestOp.newBuilder()
            .setRequestRange(
                RangeRequest.newBuilder().setKey(key).setRevision(Math.max(1, revision - 1)));
    var longKey =
        RequestOp.newBuilder()
            .setRequestPut(
                PutRequest.newBuilder().setKey(RandomRequests.bytes("k".repeat(16_385))));
    return List.of(
        // Replicas retain different amounts of history, so a write must not depend on it.
        Map.entry(
            KVGrpc.getTxnMethod(),
            TxnRequest.newBuilder().addSuccess(put).addSuccess(pastRead).build()),
        // Quorate's limits on keys and lease IDs apply.
        Map.entry(
            KVGrpc.getTxnMethod(),
            TxnRequest.newBuilder().addSuccess(put).addSuccess(longKey).build()),
        Map.entry(
            LeaseGrpc.getLeaseGrantMethod(),
            LeaseGrantRequest.newBuilder().setID(-1).setTTL(600).build()));
  }

  /** Returns a copy of either store's reply, without the values that may differ. */
  static ObjectNode normalize(Message request, ObjectNode original) {
    var copy = original.deepCopy();
    var reply = Endpoint.unwrap(copy);
    // Each cluster has its own IDs and terms. They must still be present in the same places.
    reply
        .findValues("header")
        .forEach(header -> mask(header, "cluster_id", "member_id", "raft_term"));
    // Older gateways repeat an error's message in this field, and clients read it. Debian builds
    // etcd with a newer one.
    if (reply.path("error").equals(reply.get("message"))) reply.remove("error");
    switch (request) {
      case LeaseGrantRequest grant when grant.getID() == 0 -> mask(reply, "ID");
      // A slow commit shortens the TTL that Quorate reports. These TTLs are multiples of 100.
      case LeaseGrantRequest _, LeaseKeepAliveRequest _ when reply.has("TTL") ->
          reply.put("TTL", Math.ceilDiv(reply.path("TTL").asLong(), 100) * 100);
      case LeaseTimeToLiveRequest _ -> {
        // The remaining time depends on the clock. No lease goes an hour without a renewal.
        long elapsed = reply.path("grantedTTL").asLong() - reply.path("TTL").asLong();
        if (reply.has("grantedTTL") && elapsed >= 0 && elapsed < 3_600) mask(reply, "TTL");
        // etcd lists the keys in the random order of a Go map.
        sort(reply.path("keys"));
      }
      // etcd lists the leases by expiry, which depends on the clock.
      case LeaseLeasesRequest _ -> sort(reply.path("leases"));
      // Clients resume a broken watch from this header, so Quorate does not announce revisions that
      // it has yet to deliver. See findings/jetcd-watch-skips-history-after-reconnect.sh.
      case WatchCreateRequest watch when watch.getStartRevision() > 0 && reply.has("created") -> {
        long revision =
            Math.clamp(watch.getStartRevision() - 1, 1, reply.at("/header/revision").asLong());
        reply.withObjectProperty("header").put("revision", Long.toString(revision));
      }
      default -> {}
    }
    return copy;
  }

  /** Removes the text of an error for malformed JSON, which comes from each store's parser. */
  static ObjectNode normalizeParseError(ObjectNode reply) {
    var copy = normalize(RangeRequest.getDefaultInstance(), reply);
    mask(copy, "message");
    return copy;
  }

  /**
   * Returns the comparable items of a watch response. Timing decides how revisions are batched,
   * which revision the header of a batch has, and when progress is reported. {@link
   * WatchTranscript} checks the rules for those instead.
   */
  static List<ObjectNode> watchItems(WatchCreateRequest lastRequest, ObjectNode original) {
    var copy = normalize(lastRequest, original);
    var response = Endpoint.unwrap(copy);
    if (response.has("created") || response.has("canceled")) return List.of(copy);
    var events = response.path("events");
    mask(response.path("header"), "revision");
    response.remove("events");
    var items = new ArrayList<ObjectNode>();
    for (var event : events) items.add(copy.deepCopy().set("event", event));
    return List.copyOf(items);
  }

  private static void mask(JsonNode object, String... fields) {
    for (var field : fields) {
      if (object.path(field).isTextual()) ((ObjectNode) object).put(field, "*");
    }
  }

  private static void sort(JsonNode node) {
    if (node instanceof ArrayNode array) {
      var elements = Lists.newArrayList(array);
      elements.sort(Comparator.comparing(JsonNode::toString));
      array.removeAll().addAll(elements);
    }
  }
}
