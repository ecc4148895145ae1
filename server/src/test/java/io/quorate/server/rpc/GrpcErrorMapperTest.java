package io.quorate.server.rpc;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.rpc.RetryInfo;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.TooLargeException;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.store.StorageFullException;
import java.io.IOException;
import java.util.EnumSet;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class GrpcErrorMapperTest {
  private final GrpcErrorMapper mapper = new GrpcErrorMapper("n1");

  @ParameterizedTest
  @EnumSource(value = ErrorCode.class, names = "UNRECOGNIZED", mode = EnumSource.Mode.EXCLUDE)
  void everyErrorSurvivesARoundTrip(ErrorCode code) {
    Error error =
        Error.newBuilder()
            .setCode(code)
            .setOutcome(Outcome.NOT_APPLIED)
            .setMessage("wanted 3, found 2")
            .setLeader("n2:7400")
            .setIndex(42)
            .addAcknowledgedBy("n1")
            .setRequiredMembers(3)
            .setRetryAfterMs(20)
            .setCurrentVersion(7)
            .setNode("n3")
            .build();
    var status = mapper.toStatus(new RequestException(error));
    assertNotEquals(Status.Code.OK, status.getStatus().getCode());
    assertNotEquals(Status.Code.UNKNOWN, status.getStatus().getCode());
    assertEquals(code + ": wanted 3, found 2", status.getStatus().getDescription());
    assertEquals(error, GrpcErrorMapper.fromStatus(status).error());
    assertEquals(error, GrpcErrorMapper.fromStatus(new CompletionException(status)).error());
  }

  @ParameterizedTest
  @EnumSource(names = {"UNKNOWN", "APPLIED"})
  void aRequestThatMayBeAppliedDoesNotInviteARetry(Outcome outcome) {
    var retried =
        EnumSet.of(Status.Code.UNAVAILABLE, Status.Code.RESOURCE_EXHAUSTED, Status.Code.ABORTED);
    for (var code : EnumSet.complementOf(EnumSet.of(ErrorCode.UNRECOGNIZED))) {
      var error = Error.newBuilder().setCode(code).setOutcome(outcome).setRetryAfterMs(20).build();
      var status = GrpcErrorMapper.toStatus(error);
      assertFalse(retried.contains(status.getStatus().getCode()), code::name);
      var details = requireNonNull(StatusProto.fromThrowable(status)).getDetailsList();
      assertFalse(details.stream().anyMatch(detail -> detail.is(RetryInfo.class)), code::name);
      assertEquals(error, GrpcErrorMapper.fromStatus(status).error());
    }
  }

  @Test
  void anOverloadedNodeSuggestsARetryDelay() throws IOException {
    var status = StatusProto.fromThrowable(mapper.toStatus(RequestException.overloaded(1_020, "")));
    var delay = requireNonNull(status).getDetails(1).unpack(RetryInfo.class).getRetryDelay();
    assertEquals(1, delay.getSeconds());
    assertEquals(20_000_000, delay.getNanos());
  }

  @Test
  void addsTheNodeNameToErrorsWithoutOne() {
    assertEquals("n1", mapper.toError(RequestException.unavailable("x")).getNode());
  }

  @Test
  void mapsAFullDiskToUnavailable() {
    Error error =
        mapper.toError(
            new CompletionException(new StorageFullException("no space left", new IOException())));
    assertEquals(ErrorCode.UNAVAILABLE, error.getCode());
    assertEquals(Outcome.UNKNOWN, error.getOutcome());
  }

  @Test
  void mapsInvalidCommandsToClientErrors() {
    assertEquals(ErrorCode.TOO_LARGE, mapper.toError(new TooLargeException("big")).getCode());
    Error invalid = mapper.toError(new CompletionException(new InvalidCommandException("bad")));
    assertEquals(ErrorCode.INVALID_ARGUMENT, invalid.getCode());
    assertEquals(Outcome.NOT_APPLIED, invalid.getOutcome());
  }

  @Test
  void mapsAnUnexpectedExceptionToInternalWithUnknownOutcome() {
    Error error =
        mapper.toError(new CompletionException(new IllegalStateException("a test's bug")));
    assertEquals(ErrorCode.INTERNAL, error.getCode());
    assertEquals(Outcome.UNKNOWN, error.getOutcome());
    assertTrue(error.getMessage().contains("a test's bug"), error.getMessage());
  }

  @Test
  void withoutATrailerTheOutcomeIsUnknown() {
    Error reset =
        GrpcErrorMapper.fromStatus(Status.UNAVAILABLE.withDescription("reset").asRuntimeException())
            .error();
    assertEquals(ErrorCode.UNAVAILABLE, reset.getCode());
    assertEquals(Outcome.UNKNOWN, reset.getOutcome());
    Error timedOut =
        GrpcErrorMapper.fromStatus(Status.DEADLINE_EXCEEDED.asRuntimeException()).error();
    assertEquals(ErrorCode.TIMEOUT, timedOut.getCode());
    assertEquals(Outcome.UNKNOWN, timedOut.getOutcome());
    assertEquals(
        Outcome.NOT_APPLIED,
        GrpcErrorMapper.fromStatus(Status.UNIMPLEMENTED.asRuntimeException()).error().getOutcome());
  }

  @Test
  void aRequestExceptionPassesUnchanged() {
    RequestException failure = RequestException.refused("no");
    assertSame(failure, GrpcErrorMapper.fromStatus(new CompletionException(failure)));
  }
}
