package io.quorate.server.peer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusException;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** A gRPC client closes its connection if a call's trailers are much larger than 8 KiB. */
class SnapshotRpcErrorCodecTest {
  private static final String LONG_MESSAGE = "snapshot " + "a".repeat(20_000) + " does not exist";

  @Test
  void shortensARejectionThatQuotesALongRequestField() {
    var sent = SnapshotRpcErrorCodec.toWire(RequestException.notFound(LONG_MESSAGE));
    var received =
        assertThrows(
                RequestException.class,
                () -> {
                  throw SnapshotRpcErrorCodec.fromWire(sent);
                })
            .error();
    assertEquals(ErrorCode.NOT_FOUND, received.getCode());
    assertTrue(received.getMessage().endsWith(" does not exist"));
    assertTrue(received.getSerializedSize() < 4_096);
    assertShortDescription(sent);
  }

  @Test
  void shortensTheDescriptionOfAnUnexpectedFailure() {
    var sent = SnapshotRpcErrorCodec.toWire(new IOException(LONG_MESSAGE));
    assertShortDescription(sent);
    assertEquals(sent, SnapshotRpcErrorCodec.fromWire(sent).getCause());
  }

  private static void assertShortDescription(StatusException sent) {
    assertTrue(requireNonNull(sent.getStatus().getDescription()).length() < 1_024);
  }
}
