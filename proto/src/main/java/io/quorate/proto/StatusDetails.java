package io.quorate.proto;

import com.google.protobuf.Any;
import com.google.protobuf.Duration;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.Outcome;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes and reads the standard details of a failed gRPC call; see docs/guides/grpc.md. */
public final class StatusDetails {
  private static final Metadata.Key<byte[]> TRAILER =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  // Any.pack would find these names by building descriptors, which delays a process's first error.
  private static final String ERROR = "type.googleapis.com/quorate.v1.Error";
  private static final String ERROR_INFO = "type.googleapis.com/google.rpc.ErrorInfo";
  private static final String RETRY_INFO = "type.googleapis.com/google.rpc.RetryInfo";

  private StatusDetails() {}

  /** Returns a failure with the given status, and with the error in its details. */
  public static StatusRuntimeException attach(Status status, Error error) {
    var info =
        ErrorInfo.newBuilder()
            .setDomain("quorate.io")
            .setReason(error.getCode().name())
            .putMetadata("outcome", error.getOutcome().name());
    // Client libraries require the same code and message as in the call's status.
    var details =
        com.google.rpc.Status.newBuilder()
            .setCode(status.getCode().value())
            .setMessage(Objects.toString(status.getDescription(), ""))
            .addDetails(pack(ERROR_INFO, info.build()));
    int delayMs = error.getRetryAfterMs();
    if (delayMs > 0 && error.getOutcome() == Outcome.NOT_APPLIED) {
      var delay =
          Duration.newBuilder().setSeconds(delayMs / 1_000).setNanos((delayMs % 1_000) * 1_000_000);
      details.addDetails(pack(RETRY_INFO, RetryInfo.newBuilder().setRetryDelay(delay).build()));
    }
    var trailers = new Metadata();
    trailers.put(TRAILER, details.addDetails(pack(ERROR, error)).build().toByteArray());
    return status.asRuntimeException(trailers);
  }

  /**
   * Returns the error in the trailers of a failed call, or null if there is none, for example
   * because the server is down or is not a Quorate node.
   */
  public static @Nullable Error error(@Nullable Metadata trailers) {
    byte[] bytes = trailers == null ? null : trailers.get(TRAILER);
    if (bytes == null) {
      return null;
    }
    try {
      for (Any detail : com.google.rpc.Status.parseFrom(bytes).getDetailsList()) {
        if (detail.getTypeUrl().equals(ERROR)) {
          return Error.parseFrom(detail.getValue());
        }
      }
      return null;
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  private static Any pack(String type, MessageLite detail) {
    return Any.newBuilder().setTypeUrl(type).setValue(detail.toByteString()).build();
  }
}
