package io.quorate.e2e.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.BlockingClientCall;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.etcd.proto.CampaignRequest;
import io.quorate.etcd.proto.CampaignResponse;
import io.quorate.etcd.proto.DeleteRangeRequest;
import io.quorate.etcd.proto.DeleteRangeResponse;
import io.quorate.etcd.proto.ElectionGrpc;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.KeyValue;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.LeaseKeepAliveRequest;
import io.quorate.etcd.proto.LeaseKeepAliveResponse;
import io.quorate.etcd.proto.LeaseRevokeRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.PutResponse;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.lock.LockGrpc;
import io.quorate.etcd.proto.lock.LockRequest;
import io.quorate.etcd.proto.lock.LockResponse;
import io.quorate.etcd.proto.lock.UnlockRequest;
import io.quorate.etcd.proto.lock.UnlockResponse;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.function.Executable;

/** Calls etcd's data services on one node, without any retries. */
record EtcdStubs(ManagedChannel channel) {
  /** The most by which a slow commit or an election can shorten the TTL in a keep-alive reply. */
  static final double SLOW_COMMIT_SECONDS = 5;

  static EtcdStubs connect(Cluster cluster, ClusterNode node) {
    return new EtcdStubs(EtcdCluster.channel(cluster, node));
  }

  KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel);
  }

  LeaseGrpc.LeaseBlockingStub leases() {
    return LeaseGrpc.newBlockingStub(channel);
  }

  ElectionGrpc.ElectionBlockingStub elections() {
    return ElectionGrpc.newBlockingStub(channel);
  }

  Future<PutResponse> put(String key, long lease) {
    return KVGrpc.newFutureStub(channel)
        .put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).setLease(lease).build());
  }

  /** Returns the records whose keys start with the prefix. */
  List<KeyValue> list(String prefix) {
    return kv().range(
            RangeRequest.newBuilder()
                .setKey(copyFromUtf8(prefix))
                .setRangeEnd(copyFromUtf8(prefix + "~"))
                .build())
        .getKvsList();
  }

  /** Writes keys from {@code prefix + 100000} on. */
  void fill(String prefix, int keys, int valueBytes) {
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    int perTransaction = Math.min(125, 1_000_000 / valueBytes);
    for (int first = 0; first < keys; first += perTransaction) {
      var txn = TxnRequest.newBuilder();
      for (int i = first; i < Math.min(keys, first + perTransaction); i++) {
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(copyFromUtf8(prefix + (100_000 + i)))
            .setValue(value);
      }
      var _ = kv().txn(txn.build());
    }
  }

  /** Deletes the keys that start with the prefix. */
  DeleteRangeResponse delete(String prefix) {
    return kv().deleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(copyFromUtf8(prefix))
                .setRangeEnd(copyFromUtf8(prefix + "~"))
                .build());
  }

  void awaitKeys(String prefix, int count) {
    await().until(() -> list(prefix), keys -> keys.size() == count);
  }

  long grant() {
    return leases().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
  }

  void revoke(long lease) {
    var _ = leases().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlives() {
    return LeaseGrpc.newBlockingV2Stub(channel).leaseKeepAlive();
  }

  Future<LockResponse> lock(String name, long lease) {
    return LockGrpc.newFutureStub(channel)
        .lock(LockRequest.newBuilder().setName(copyFromUtf8(name)).setLease(lease).build());
  }

  Future<UnlockResponse> unlock(ByteString key) {
    return LockGrpc.newFutureStub(channel).unlock(UnlockRequest.newBuilder().setKey(key).build());
  }

  Future<CampaignResponse> campaign(String name, long lease, String value) {
    return ElectionGrpc.newFutureStub(channel)
        .campaign(
            CampaignRequest.newBuilder()
                .setName(copyFromUtf8(name))
                .setLease(lease)
                .setValue(copyFromUtf8(value))
                .build());
  }

  /** Returns the message of the error with which a call must fail. */
  static String failure(Executable call) {
    return String.valueOf(
        Status.fromThrowable(assertThrows(Exception.class, call)).getDescription());
  }
}
