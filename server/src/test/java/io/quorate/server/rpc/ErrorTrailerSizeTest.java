package io.quorate.server.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import org.junit.jupiter.api.Test;

/** Tests that an error fits into the 8 KiB of trailers that gRPC clients accept by default. */
class ErrorTrailerSizeTest {
  @Test
  void longMessageKeepsItsCodeOutcomeStartAndEnd() {
    var status =
        GrpcErrorMapper.toStatus(
            Error.newBuilder()
                .setCode(ErrorCode.NOT_FOUND)
                .setOutcome(Outcome.NOT_APPLIED)
                .setMessage("collection " + "é".repeat(2_000) + " does not exist")
                .build());

    var error = GrpcErrorMapper.fromStatus(status).error();
    assertEquals(ErrorCode.NOT_FOUND, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    assertTrue(error.getMessage().startsWith("collection é"));
    assertTrue(error.getMessage().endsWith("é does not exist"));
    assertFits(status);
  }

  @Test
  void anErrorFitsWithAResultOrACommandOfAnySize() {
    for (int bytes = 0; bytes < 10_000; bytes += 50) {
      var error =
          Error.newBuilder()
              .setCode(ErrorCode.IDEMPOTENCY_KEY_REUSED)
              .setOutcome(Outcome.NOT_APPLIED)
              .setRetryAfterMs(1_500)
              .setMessage("é".repeat(2_000));
      var result = error.getWriteBuilder().getResultBuilder();
      result.getPutBuilder().getPreviousBuilder().setValue(ByteString.copyFrom(new byte[bytes]));
      assertFits(GrpcErrorMapper.toStatus(error.build()));
      assertFits(GrpcErrorMapper.toStatus(error.setCommand("c".repeat(bytes)).build()));
    }
  }

  private static void assertFits(StatusRuntimeException status) {
    var details = requireNonNull(StatusProto.fromThrowable(status));
    var description = requireNonNull(status.getStatus().getDescription());
    var encodedBytes = details.getSerializedSize() * 4 / 3 + description.getBytes(UTF_8).length * 3;
    assertTrue(encodedBytes < 7 << 10, encodedBytes + " bytes");
  }
}
