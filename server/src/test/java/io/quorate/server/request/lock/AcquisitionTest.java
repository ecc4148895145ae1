package io.quorate.server.request.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.Caller;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.WatchApi;
import io.quorate.server.api.WriteApi;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

class AcquisitionTest {
  private static final long LEASE = 7;

  @Test
  void aRepeatedRequestKeepsTheTokenThatAConcurrentOneHasJustIssued() {
    var cluster = new HeldInSecondEpoch();
    KeyValue reissued = grantAt(20);
    // Another request replaces the token between this request's read and its next write.
    LongUnaryOperator epochOfRevision =
        revision -> {
          cluster.holder = reissued;
          return revision < reissued.getCreateRevision() ? 0 : 2;
        };
    WatchApi watches = (_, _) -> new CompletableFuture<>();
    var store =
        new LockStore(new KvApi(cluster, cluster, watches), Caller.SELF, Duration.ofSeconds(30));
    var request = AcquireLockRequest.newBuilder().setName("job").setLeaseId(LEASE).build();

    var reply =
        new Acquisition(
                request,
                store,
                new LockQueues(watches, Runnable::run, ProcessResources.unshared().requests()),
                epochOfRevision)
            .run();

    assertTrue(reply.getAcquired());
    assertEquals(reissued, reply.getHolder());
    assertFalse(cluster.rewritten, "the holder may already be using the token");
  }

  private static KeyValue grantAt(long revision) {
    return KeyValue.newBuilder().setLeaseId(LEASE).setCreateRevision(revision).build();
  }

  /** A cluster in epoch 2, where the lease holds the lock and every transaction succeeds. */
  private static final class HeldInSecondEpoch implements ReadApi, WriteApi {
    KeyValue holder = grantAt(10);
    boolean rewritten;

    private GetResult found() {
      return GetResult.newBuilder().setFound(true).setKv(holder).build();
    }

    @Override
    public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
      var reply = ReadReply.newBuilder();
      reply.getMultiGetBuilder().addResults(found()).addResults(GetResult.getDefaultInstance());
      return CompletableFuture.completedFuture(reply.build());
    }

    @Override
    public List<CompletableFuture<WriteReply>> writeAll(
        List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
      var steps = writes.getFirst().getOperation().getTransaction().getThenList();
      rewritten |= steps.stream().anyMatch(Operation::hasPut);
      var reply = WriteReply.newBuilder();
      reply.getTokenBuilder().setEpoch(2);
      reply
          .getResultBuilder()
          .getTransactionBuilder()
          .setSucceeded(true)
          .addResults(OperationResult.newBuilder().setGet(found()))
          .addResults(OperationResult.getDefaultInstance());
      return List.of(CompletableFuture.completedFuture(reply.build()));
    }
  }
}
