package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.quorate.etcd.proto.CampaignRequest;
import io.quorate.etcd.proto.CompactionRequest;
import io.quorate.etcd.proto.ElectionGrpc;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaderKey;
import io.quorate.etcd.proto.LeaderRequest;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.LeaseKeepAliveRequest;
import io.quorate.etcd.proto.LeaseLeasesRequest;
import io.quorate.etcd.proto.LeaseRevokeRequest;
import io.quorate.etcd.proto.LeaseTimeToLiveRequest;
import io.quorate.etcd.proto.ProclaimRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.ResignRequest;
import io.quorate.etcd.proto.lock.LockGrpc;
import io.quorate.etcd.proto.lock.LockRequest;
import io.quorate.etcd.proto.lock.UnlockRequest;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Chooses the sequence of calls. The sequence depends only on the seed, because no lease with keys
 * expires, and no call waits for another.
 */
final class DifferentialRun {
  private static final int ROUNDS_PER_WATCH_STREAM = 4;
  private static final int STEPS_PER_ROUND = 150;
  private static final List<Long> TTLS = List.of(86_400L, 100_000L, 31 * 86_400L);
  private static final Set<Status.Code> REFUSAL_CODES =
      Set.of(Status.Code.INVALID_ARGUMENT, Status.Code.OUT_OF_RANGE, Status.Code.UNIMPLEMENTED);
  private static final List<String> MALFORMED_BODIES =
      List.of(
          "",
          "{",
          "[]",
          "key",
          "{\"key\":\"*\"}",
          "{\"key\":{}}",
          "{\"key\":\"YQ==\",\"limit\":\"x\"}",
          "{\"key\":\"YQ==\",\"limit\":1.5}");

  private final StorePair stores;
  private final SplittableRandom random;
  private final RandomRequests requests;

  DifferentialRun(StorePair stores, SplittableRandom random) {
    this.stores = stores;
    this.random = random;
    requests = new RandomRequests(random, stores);
  }

  /** Sends several hundred requests, during the lifetime of one watch stream. */
  void sendBatch() {
    try (var watches = new WatchComparison(stores, random)) {
      for (int round = 0; round < ROUNDS_PER_WATCH_STREAM; round++) {
        for (int i = 0; i < STEPS_PER_ROUND; i++) step(watches);
        watches.catchUp();
        for (int i = random.nextInt(4); i > 0; i--) compact();
      }
      sendInvalidRequests();
    }
  }

  private void step(WatchComparison watches) {
    switch (random.nextInt(20)) {
      case 0, 1, 2, 3 -> range();
      case 4, 5, 6, 7, 8 -> put();
      case 9 -> stores.call(KVGrpc.getDeleteRangeMethod(), requests.delete());
      case 10, 11 -> lease();
      case 12, 13 -> lockOrElection();
      case 14 -> watches.create(requests.watch());
      default -> stores.call(KVGrpc.getTxnMethod(), requests.transaction());
    }
  }

  /** Sometimes reads the key back at once, which a follower must serve from its own data. */
  private void put() {
    var put = requests.put();
    if (stores.call(KVGrpc.getPutMethod(), put).etcd().has("header") && requests.oneIn(3)) {
      var get = RangeRequest.newBuilder().setKey(put.getKey()).setSerializable(true);
      stores.call(
          KVGrpc.getRangeMethod(),
          get.setRevision(random.nextBoolean() ? 0 : stores.revision()).build());
    }
  }

  private void compact() {
    var request =
        CompactionRequest.newBuilder()
            .setRevision(requests.revision())
            .setPhysical(requests.oneIn(4))
            .build();
    if (KnownDifferences.isComparable(request, stores)) {
      stores.call(KVGrpc.getCompactMethod(), request);
    }
  }

  private void range() {
    var request = requests.range(true);
    if (stores.call(KVGrpc.getRangeMethod(), request).etcd().path("kvs").size() < 2) return;
    stores.reach("Range by " + request.getSortTarget());
    if (request.getRevision() > 0 && request.getRevision() < stores.revision()) {
      stores.reach("Range in the past");
    }
  }

  private void lease() {
    long id = requests.lease();
    switch (random.nextInt(12)) {
      case 0 ->
          stores.call(
              LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build());
      case 1, 2 ->
          stores.call(
              LeaseGrpc.getLeaseKeepAliveMethod(),
              LeaseKeepAliveRequest.newBuilder().setID(id).build());
      case 3, 4, 5 ->
          stores.call(
              LeaseGrpc.getLeaseTimeToLiveMethod(),
              LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(!requests.oneIn(4)).build());
      case 6 ->
          stores.call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
      case 7 -> {
        // Each store chooses its own ID, and the lease may expire, so no other request may see it.
        var replies = grant(0, requests.pick(List.of(-1L, 0L, 1L, 2L, 3L, 60L, Long.MAX_VALUE)));
        discardLease(stores.etcd, replies.etcd());
        discardLease(stores.quorate, replies.quorate());
      }
      default -> grant(requests.grantableLease(), requests.pick(TTLS));
    }
  }

  private StorePair.Replies grant(long id, long ttl) {
    return stores.call(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build());
  }

  private static void discardLease(Endpoint store, JsonNode grant) {
    var request = LeaseRevokeRequest.newBuilder().setID(grant.path("ID").asLong()).build();
    store.call(LeaseGrpc.getLeaseRevokeMethod(), request).next();
  }

  /** Acts as the holder of a name if it has one, because any other lease would have to wait. */
  private void lockOrElection() {
    var text = requests.name();
    var name = RandomRequests.bytes(text);
    var query = LeaderRequest.newBuilder().setName(name).build();
    var holder = stores.call(ElectionGrpc.getLeaderMethod(), query).etcd().path("kv");
    long lease = holder.path("lease").asLong(requests.grantableLease());
    var leader = LeaderKey.newBuilder().setName(name).setKey(queueKey(text, lease)).setLease(lease);
    leader.setRev(
        requests.oneIn(4) ? requests.revision() : holder.path("create_revision").asLong());
    switch (random.nextInt(10)) {
      case 0, 1 ->
          stores.call(
              LockGrpc.getLockMethod(),
              LockRequest.newBuilder().setName(name).setLease(lease).build());
      case 2, 3 ->
          stores.call(
              ElectionGrpc.getCampaignMethod(),
              CampaignRequest.newBuilder()
                  .setName(name)
                  .setLease(lease)
                  .setValue(requests.value())
                  .build());
      case 4 ->
          stores.call(
              LockGrpc.getUnlockMethod(),
              UnlockRequest.newBuilder()
                  .setKey(requests.oneIn(8) ? ByteString.EMPTY : leader.getKey())
                  .build());
      case 5, 6 -> {
        var request = ProclaimRequest.newBuilder().setValue(requests.value());
        if (!requests.oneIn(8)) request.setLeader(leader);
        stores.call(ElectionGrpc.getProclaimMethod(), request.build());
      }
      case 7 -> {
        var request = ResignRequest.newBuilder();
        if (!requests.oneIn(8)) request.setLeader(leader);
        stores.call(ElectionGrpc.getResignMethod(), request.build());
      }
      case 8 -> {
        if (!holder.isMissingNode()) stores.call(ElectionGrpc.getObserveMethod(), query);
      }
      default -> {
        // Joins the queue as the recipe in a client library does.
        long waiter = requests.grantableLease();
        stores.call(
            KVGrpc.getPutMethod(),
            PutRequest.newBuilder().setKey(queueKey(text, waiter)).setLease(waiter).build());
      }
    }
  }

  private static ByteString queueKey(String name, long lease) {
    return RandomRequests.bytes(name + "/" + Long.toHexString(lease));
  }

  /** If one of these requests changes anything, later replies differ. */
  private void sendInvalidRequests() {
    var tooLarge = ByteString.copyFrom(new byte[1_600_000]);
    stores.call(
        KVGrpc.getPutMethod(),
        PutRequest.newBuilder().setKey(RandomRequests.bytes("a")).setValue(tooLarge).build());
    for (var body : MALFORMED_BODIES) {
      stores.countRequest();
      stores.compare(
          "Range",
          body,
          KnownDifferences.normalizeParseError(stores.etcd.post("/v3/kv/range", body).next()),
          KnownDifferences.normalizeParseError(stores.quorate.post("/v3/kv/range", body).next()));
    }
    for (var refusal : KnownDifferences.refusals(stores.revision())) {
      var reply = stores.quorate.call(refusal.getKey(), refusal.getValue()).next();
      var code = Status.fromCodeValue(reply.path("code").asInt()).getCode();
      assertTrue(REFUSAL_CODES.contains(code), () -> refusal.getValue() + " returned " + reply);
    }
  }
}
