package io.quorate.server.mirror;

import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.request.read.ReadSource;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.status.NodeRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads from a {@link MirrorState}. Rejects them while the mirror has no usable data, and
 * repeats those that fail because the data was replaced. Thread-safe; never blocks.
 */
final class MirrorReads implements ReadApi {
  private final MirrorState state;
  private final ReadService reads;

  MirrorReads(MirrorState state, ReadService reads) {
    this.state = state;
    this.reads = reads;
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    return serve(context, () -> reads.read(request, context));
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    if (state.notServingReason().isPresent()) {
      return ReadApi.super.readAll(gets, context, replyExecutor);
    }
    long generation = state.local().generation();
    List<CompletableFuture<ReadReply>> replies = reads.readAll(gets, context, replyExecutor);
    var results = new ArrayList<CompletableFuture<ReadReply>>(replies.size());
    for (int i = 0; i < replies.size(); i++) {
      ReadRequest get = gets.get(i);
      results.add(
          repeatAfterSwitch(replies.get(i), generation, context, () -> reads.read(get, context)));
    }
    return results;
  }

  CompletableFuture<AuthPolicy> authPolicy(RequestContext context) {
    return serve(context, () -> reads.authPolicy(context));
  }

  /** Runs a read unless the mirror has no usable data. */
  <T> CompletableFuture<T> serve(RequestContext context, Supplier<CompletableFuture<T>> read) {
    long generation = state.local().generation();
    Optional<String> reason = state.notServingReason();
    return reason.isPresent()
        ? CompletableFuture.failedFuture(
            RequestException.unavailable(reason.get() + "; try another node"))
        : repeatAfterSwitch(read.get(), generation, context, read);
  }

  private <T> CompletableFuture<T> repeatAfterSwitch(
      CompletableFuture<T> attempt,
      long generation,
      RequestContext context,
      Supplier<CompletableFuture<T>> read) {
    return attempt.exceptionallyCompose(failure -> {
      CompletableFuture<Void> switching = state.switching();
      boolean overlapped = !switching.isDone() || state.local().generation() != generation;
      return overlapped
              && !context.deadline().isPast()
              && ExceptionCauses.of(failure) instanceof RequestException e
              && e.error().getCode() == ErrorCode.UNAVAILABLE
          ? switching.thenComposeAsync(_ -> serve(context, read), AsyncCalls.VIRTUAL_THREADS)
          : attempt;
    });
  }

  /** Connects the read path to a mirror's data and to the source of its read indexes. */
  record Source(String nodeId, MirrorState state, MirrorSource source) implements ReadSource {
    @Override
    public String groupId() {
      return state.groupId();
    }

    @Override
    public void describe(ResponseHeader.Builder header) {
      header.setRole(NodeRole.MIRROR.label()).setTerm(state.applied().term());
    }

    @Override
    public CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline) {
      return source.readIndex(level, deadline);
    }

    @Override
    public @Nullable ConfirmedReadIndex latestReadIndex() {
      return state.confirmation();
    }
  }

  /**
   * Makes reads without options eventually consistent, on a node that cannot serve the protocol's
   * default of {@code LINEARIZABLE}.
   */
  record EventualByDefault(ReadApi reads) implements ReadApi {
    private static final ReadOptions EVENTUAL =
        ReadOptions.newBuilder().setConsistency(Consistency.EVENTUAL).build();

    @Override
    public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
      return reads.read(withOptions(request), context);
    }

    @Override
    public List<CompletableFuture<ReadReply>> readAll(
        List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
      return reads.readAll(
          gets.stream().map(EventualByDefault::withOptions).toList(), context, replyExecutor);
    }

    private static ReadRequest withOptions(ReadRequest request) {
      return request.hasOptions() ? request : request.toBuilder().setOptions(EVENTUAL).build();
    }
  }
}
