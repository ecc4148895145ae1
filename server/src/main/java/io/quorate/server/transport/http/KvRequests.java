package io.quorate.server.transport.http;

import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Rejected;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Causes;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.transport.rpc.Futures;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What routes write and read. It goes the same ways as that of other clients, but without a
 * session: a write that is sent twice may be applied twice.
 *
 * <p>HTTP clients rarely retry, so a write that was certainly not applied, for example during a
 * leader change, is retried here until the request's deadline.
 *
 * @param ports throws RequestException while there are none
 * @param isVoter whether this node is a voter; may block briefly
 */
record KvRequests(Supplier<KvApi> ports, BooleanSupplier isVoter) {
  /** An attempt with less time than this could turn a known outcome into an unknown one. */
  private static final Duration MIN_ATTEMPT_TIME = Duration.ofSeconds(1);

  private static final Executor RETRIES =
      CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS, Futures.VIRTUAL_THREADS);

  static final String CONSISTENCY =
      "how fresh the answer must be: linearizable (default), lease, or eventual, which any node"
          + " answers by itself, also without a primary";
  static final String CONCERN =
      "what the write waits for: majority, all, local, or a number of members, each with :applied"
          + " if they must have applied it, too. Default: what the cluster's mode demands";

  enum Freshness {
    LINEARIZABLE,
    LEASE,
    EVENTUAL
  }

  /** Throws HttpException when it is none. */
  static void checkConcern(@Nullable String concern) {
    if (concern != null) {
      var _ = concern(concern);
    }
  }

  /** Fails when the write was refused. */
  CompletableFuture<WriteReply> write(
      Operation.Builder operation, @Nullable String concern, RequestContext call) {
    WriteRequest.Builder write =
        WriteRequest.newBuilder().setOperation(operation).setAcceptTentative(true);
    if (concern != null) {
      write.setConcern(concern(concern));
    }
    return send(write.build(), call).thenApply(KvRequests::accepted);
  }

  /** Fails without retrying if the node does not serve, because it is starting or stopping. */
  private CompletableFuture<WriteReply> send(WriteRequest write, RequestContext call) {
    return ports
        .get()
        .writes()
        .writeAll(List.of(write), call, Runnable::run)
        .getFirst()
        .exceptionallyComposeAsync(
            failure ->
                shouldRetry(failure, call)
                    ? send(write, call)
                    : CompletableFuture.failedFuture(failure),
            RETRIES);
  }

  private boolean shouldRetry(Throwable failure, RequestContext call) {
    if (!(Causes.of(failure) instanceof RequestException rejected)
        || rejected.error().getOutcome() != Outcome.NOT_APPLIED
        || call.deadline().remaining().compareTo(MIN_ATTEMPT_TIME) < 0) {
      return false;
    }
    return switch (rejected.error().getCode()) {
      case UNAVAILABLE -> true;
      // A read-only replica rejects every write with NOT_LEADER and names its primary.
      case NOT_LEADER -> isVoter.getAsBoolean();
      default -> false;
    };
  }

  private static WriteReply accepted(WriteReply reply) {
    OperationResult result = reply.getResult();
    if (result.hasRejected()) {
      Rejected rejected = result.getRejected();
      throw RequestException.of(rejected.getCode(), Outcome.NOT_APPLIED, rejected.getMessage());
    }
    return reply;
  }

  CompletableFuture<ReadReply> read(
      ReadRequest.Builder read, @Nullable Freshness consistency, RequestContext call) {
    read.getOptionsBuilder().setConsistency(consistency(consistency));
    return ports.get().reads().read(read.build(), call);
  }

  private static Consistency consistency(@Nullable Freshness freshness) {
    return switch (freshness) {
      case LEASE -> Consistency.LEASE;
      case EVENTUAL -> Consistency.EVENTUAL;
      case LINEARIZABLE -> Consistency.LINEARIZABLE;
      case null -> Consistency.LINEARIZABLE;
    };
  }

  private static Concern concern(String text) {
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
                          + " each possibly with :applied; found "
                          + text);
            })
        .build();
  }
}
