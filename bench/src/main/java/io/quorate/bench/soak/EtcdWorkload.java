package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.chaos.Await;
import io.quorate.etcd.proto.Compare;
import io.quorate.etcd.proto.Event;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.KeyValue;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchGrpc;
import io.quorate.etcd.proto.WatchRequest;
import io.quorate.etcd.proto.WatchResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Uses etcd's gRPC API to move a key to a new lease with compare-and-set, and to read its previous
 * revision. The abandoned leases expire. A watch must receive every change exactly once, with its
 * previous value.
 */
final class EtcdWorkload implements SoakWorkload {
  private static final ByteString KEY = ByteString.copyFromUtf8("etcd/registration");
  private static final RangeRequest GET = RangeRequest.newBuilder().setKey(KEY).build();

  private final Channel channel;
  private final Latencies latencies;
  private @Nullable BlockingClientCall<WatchRequest, WatchResponse> watch;
  private KeyValue previous = KeyValue.getDefaultInstance();
  private long retries;

  EtcdWorkload(Channel channel, Latencies latencies) {
    this.channel = channel;
    this.latencies = latencies;
  }

  @Override
  public Duration period() {
    return Duration.ofMillis(400);
  }

  @Override
  public void step() throws Exception {
    var kv = KVGrpc.newBlockingStub(channel).withDeadlineAfter(SoakRun.CALL_TIMEOUT);
    var leases = LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(SoakRun.CALL_TIMEOUT);
    var grant = LeaseGrantRequest.newBuilder().setTTL(SoakRun.CALL_TIMEOUT.toSeconds()).build();
    var lease = call("etcd lease", () -> leases.leaseGrant(grant)).getID();
    var value = ByteString.copyFrom(SoakWorkload.value(lease).toByteArray());
    var put = PutRequest.newBuilder().setKey(KEY).setValue(value).setLease(lease);
    var update =
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(KEY).setVersion(previous.getVersion()))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put))
            .build();
    var retriesBefore = retries;
    var succeeded = call("etcd transaction", () -> kv.txn(update)).getSucceeded();
    // The comparison of a repeated transaction fails if an earlier attempt was applied.
    if (retries == retriesBefore) requireEqual(true, succeeded, "success of the comparison");

    var current = call("etcd get", () -> kv.range(GET)).getKvs(0);
    requireEqual(previous.getVersion() + 1, current.getVersion(), "version in etcd's API");
    requireEqual(value, current.getValue(), "value in etcd's API");
    if (previous.getVersion() > 0) {
      var past = GET.toBuilder().setRevision(current.getModRevision() - 1).build();
      requireEqual(previous, call("etcd past get", () -> kv.range(past)).getKvs(0), "past value");
    }
    var event = Event.newBuilder().setKv(current);
    if (previous.getVersion() > 0) event.setPrevKv(previous);
    var response = retry(() -> nextResponse(current.getModRevision()));
    requireEqual(List.of(event.build()), response.getEventsList(), "events in etcd's API");
    previous = current;
  }

  private WatchResponse nextResponse(long revision) throws Exception {
    try {
      if (watch == null) {
        watch = WatchGrpc.newBlockingV2Stub(channel).watch();
        var create =
            WatchCreateRequest.newBuilder().setKey(KEY).setPrevKv(true).setStartRevision(revision);
        watch.write(WatchRequest.newBuilder().setCreateRequest(create).build());
      }
      var response = requireNonNull(watch.read(SoakRun.CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS));
      return response.getCreated() ? nextResponse(revision) : response;
    } catch (StatusException e) {
      watch = null;
      throw e;
    }
  }

  private <T> T call(String operation, Callable<T> call) throws Exception {
    var began = System.nanoTime();
    var result = retry(call);
    latencies.record(operation, began);
    return result;
  }

  /** Repeats a call that a failover interrupted, which etcd's protocol leaves to the caller. */
  private <T> T retry(Callable<T> call) throws Exception {
    var deadline = Deadline.after(SoakRun.CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    while (true) {
      try {
        return call.call();
      } catch (StatusException | StatusRuntimeException e) {
        if (Status.fromThrowable(e).getCode() != Status.Code.UNAVAILABLE || deadline.isExpired())
          throw e;
        ProgressLog.line("repeating a call of etcd's API after %s", e);
        retries++;
        Await.pause();
      }
    }
  }
}
