package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the unary calls of the Kv service over a real connection. */
class KvServiceTest {
  @Test
  void servesWritesAndReads() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      assertEquals(
          7, server.blocking().write(TestGrpcServer.put(7, 1)).getResult().getPut().getVersion());
      assertTrue(server.blocking().read(ReadRequest.getDefaultInstance()).getGet().getFound());
    }
  }

  @Test
  void anIdempotencyKeyCannotReplayTheResultOfAnotherOperation() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      server.writes.paused = true;
      var put = TestGrpcServer.put(0, 1).toBuilder().clearSessionId();
      put.getIdempotencyKeyBuilder().setKey("a");
      var lookup = put.clone();
      lookup.getOperationBuilder().getResolveBuilder();
      for (var write : List.of(put, put, lookup)) {
        int sent = server.writes.pending.size();
        var _ = KvGrpc.newFutureStub(server.channel).write(write.build());
        await().until(() -> server.writes.pending.size() > sent);
      }
      var keys =
          server.writes.pending.stream().map(write -> write.request().getIdempotencyKey()).toList();
      assertEquals(keys.get(0), keys.get(1));
      assertNotEquals(keys.get(0), keys.get(2));
    }
  }

  @Test
  void aRejectedWriteCarriesTheErrorInTheTrailer() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      var failure =
          assertThrows(
              StatusRuntimeException.class,
              () -> server.blocking().write(TestGrpcServer.put(1, TestGrpcServer.VALUE_BYTES + 1)));
      assertEquals(Status.Code.INVALID_ARGUMENT, failure.getStatus().getCode());
      RequestException decoded = GrpcErrorMapper.fromStatus(failure);
      assertEquals(ErrorCode.TOO_LARGE, decoded.error().getCode());
      assertEquals(Outcome.NOT_APPLIED, decoded.error().getOutcome());
      assertEquals("n1", decoded.error().getNode());
      assertEquals(
          "value of 1001 bytes; this node accepts at most 1000 (limits.value_bytes)",
          decoded.error().getMessage());
    }
  }

  @Test
  void rejectsAnOversizedMessageBeforeReadingIt() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      var failure =
          assertThrows(
              StatusRuntimeException.class,
              () ->
                  server
                      .blocking()
                      .write(TestGrpcServer.put(1, TestGrpcServer.MESSAGE_BYTES + (1 << 20))));
      assertEquals(Status.Code.RESOURCE_EXHAUSTED, failure.getStatus().getCode());
      assertEquals(ErrorCode.TOO_LARGE, GrpcErrorMapper.fromStatus(failure).error().getCode());
    }
  }

  @Test
  void usesTheGrpcDeadlineIfItIsEarlier() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      server.writes.paused = true;
      assertThrows(
          StatusRuntimeException.class,
          () ->
              KvGrpc.newBlockingStub(server.channel)
                  .withDeadlineAfter(300, TimeUnit.MILLISECONDS)
                  .write(TestGrpcServer.put(1, 1)));
      await().until(() -> server.writes.pending.size() == 1);
      assertTrue(
          server
                  .writes
                  .pending
                  .getFirst()
                  .context()
                  .deadline()
                  .remaining()
                  .compareTo(Duration.ofMillis(300))
              < 0);
    }
  }
}
