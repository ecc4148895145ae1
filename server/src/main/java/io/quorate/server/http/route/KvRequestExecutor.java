package io.quorate.server.http.route;

import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import io.quorate.server.rpc.AsyncCalls;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Performs reads and writes for the HTTP routes. They take the same path as gRPC requests, but have
 * no session, so a write that a client sends twice may be applied twice unless it has an
 * idempotency key.
 *
 * <p>HTTP clients rarely retry, so a write that was definitely not applied, for example during a
 * leader change, is retried here until the request's deadline. A write with an idempotency key is
 * also retried if its outcome is unknown.
 *
 * @param api the supplier of the read and write APIs; throws RequestException while they are
 *     unavailable
 * @param isVoter a check of whether this node is a voter; may block briefly
 */
public record KvRequestExecutor(Supplier<KvApi> api, BooleanSupplier isVoter) {
  /**
   * The minimum time that must remain before the deadline for a rejected write to be retried. A
   * retry with less time could time out, and the client would no longer know whether the write was
   * applied.
   */
  private static final Duration MIN_ATTEMPT_TIME = Duration.ofSeconds(1);

  private static final Executor RETRIES =
      CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS, AsyncCalls.VIRTUAL_THREADS);

  public static final String CONCERN =
      "the write concern: majority, all, local or a number of members; append :applied to also wait"
          + " until those members have applied the write; default: the write quorum of the"
          + " replication mode";

  /** Executes a write. The future fails with a RequestException if the write is rejected. */
  public CompletableFuture<WriteReply> write(
      Operation.Builder operation, @Nullable String concern, RequestContext context) {
    WriteRequest.Builder write =
        WriteRequest.newBuilder().setOperation(operation).setAcceptTentative(true);
    if (concern != null) {
      write.setConcern(concern(concern));
    }
    return send(write.build(), context).thenApply(WriteApi::requireAccepted);
  }

  /**
   * Sends the write and retries transient rejections. Fails without retrying if the node is
   * starting or stopping.
   */
  CompletableFuture<WriteReply> send(WriteRequest write, RequestContext context) {
    return api.get()
        .writes()
        .writeAll(List.of(write), context, AsyncCalls.HTTP_REPLIES)
        .getFirst()
        .exceptionallyComposeAsync(
            failure -> {
              if (write.hasIdempotencyKey() && isUnknown(failure) && hasTimeToRetry(context)) {
                return resend(write, context, failure);
              }
              return shouldRetry(failure, context)
                  ? send(write, context)
                  : CompletableFuture.failedFuture(failure);
            },
            RETRIES);
  }

  /**
   * Retries a write whose outcome is unknown. If the retry has no effect and does not find the
   * recorded result either, the outcome remains unknown.
   */
  private CompletableFuture<WriteReply> resend(
      WriteRequest write, RequestContext context, Throwable unknown) {
    return AsyncCalls.call(() -> send(write, context))
        .handle((reply, failure) -> {
          if (failure != null) {
            throw new CompletionException(
                ExceptionCauses.of(
                    hasCode(failure, ErrorCode.CONCERN_NOT_MET) ? failure : unknown));
          }
          if (reply.getResult().getRejected().getCode() == ErrorCode.OVERLOADED) {
            throw new CompletionException(ExceptionCauses.of(unknown));
          }
          return reply;
        });
  }

  private static boolean isUnknown(Throwable failure) {
    return ExceptionCauses.of(failure) instanceof RequestException failed
        && failed.error().getOutcome() == Outcome.UNKNOWN
        && failed.error().getCode() != ErrorCode.INTERNAL;
  }

  private static boolean hasTimeToRetry(RequestContext context) {
    return context.deadline().remaining().compareTo(MIN_ATTEMPT_TIME) >= 0;
  }

  private boolean shouldRetry(Throwable failure, RequestContext context) {
    if (!(ExceptionCauses.of(failure) instanceof RequestException rejected)
        || rejected.error().getOutcome() != Outcome.NOT_APPLIED
        || !hasTimeToRetry(context)) {
      return false;
    }
    return switch (rejected.error().getCode()) {
      case UNAVAILABLE -> true;
      // Do not retry on a read-only replica, because it rejects every write with NOT_LEADER.
      case NOT_LEADER -> isVoter.getAsBoolean();
      default -> false;
    };
  }

  static Concern concern(String text) {
    String name = text.toLowerCase(Locale.ROOT).replaceFirst(":applied$", "");
    Concern.Builder concern = Concern.newBuilder().setApplied(name.length() < text.length());
    if (name.matches("[1-9][0-9]?")) {
      return concern.setKind(Concern.Kind.MEMBERS).setMembers(Integer.parseInt(name)).build();
    }
    return concern
        .setKind(
            switch (name) {
              case "default" -> Concern.Kind.DEFAULT;
              case "majority" -> Concern.Kind.MAJORITY;
              case "all" -> Concern.Kind.ALL;
              case "local", "primary" -> Concern.Kind.LOCAL;
              default ->
                  throw HttpException.invalid(
                      "\"concern\" must be default, majority, all, local or a number of members,"
                          + " optionally followed by :applied; found "
                          + text);
            })
        .build();
  }

  /** Returns whether a future has failed with the given error code. */
  public static boolean hasCode(Throwable failure, ErrorCode code) {
    return ExceptionCauses.of(failure) instanceof RequestException rejected
        && rejected.error().getCode() == code;
  }
}
