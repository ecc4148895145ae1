package io.quorate.server.request.alias;

import io.quorate.document.Alias;
import io.quorate.proto.CollectionNames;
import io.quorate.proto.v1.CollectionCondition;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.ForwardingWatchStream;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi;
import io.quorate.server.api.WriteApi;
import io.quorate.server.request.watch.WatchManager;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.security.AuthorizedKv;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Replaces aliases with the names of their collections before a request is authorized, and repeats
 * the request if an alias has changed in the meantime. Thread-safe; never blocks.
 *
 * <p>A read is valid if its aliases are still the same after it. A write carries them as
 * conditions, which the engine checks. The same retry holds a write while its collection is fenced.
 *
 * @param aliases looks up an alias in this node's latest state
 */
public record AliasResolver(AuthorizedKv api, Function<String, Optional<Alias>> aliases)
    implements WriteApi, ReadApi, WatchApi {
  private static final long POLL_MS = 10;
  private static final long FIRST_DELAY_MS = 100;

  private static final long MAX_DELAY_MS = 400;

  /**
   * Each attempt is logged and perhaps embedded, so the client must repeat a longer wait itself.
   */
  private static final long MAX_WAIT_MS = 1500;

  /** A write that started with less time left could end with an unknown outcome. */
  private static final Duration MIN_ATTEMPT_TIME = Duration.ofMillis(500);

  /** The names in one attempt of a request, and what each of them referred to. */
  private final class Resolution {
    private final Map<String, Optional<Alias>> names = new LinkedHashMap<>();

    Optional<Alias> lookUp(String name) {
      return names.computeIfAbsent(name, aliases);
    }

    String resolve(String name) {
      return lookUp(name).map(Alias::collection).orElse(name);
    }

    boolean isCurrent() {
      return names.keySet().stream().allMatch(name -> aliases.apply(name).equals(names.get(name)));
    }

    /** Names the alias in a denial, and names its collection only to a caller who may know it. */
    Throwable explain(Throwable failure, RequestContext context) {
      if (!(ExceptionCauses.of(failure) instanceof RequestException denied)
          || denied.error().getCode() != ErrorCode.PERMISSION_DENIED) {
        return failure;
      }
      String message = denied.error().getMessage();
      for (String name : names.keySet()) {
        String collection = resolve(name);
        String suffix = "collection \"" + collection + "\"";
        if (message.endsWith(suffix)) {
          if (collection.equals(name)) {
            break;
          }
          return RequestException.permissionDenied(
              api.seesCollection(context, name) || api.seesCollection(context, collection)
                  ? "%s, to which the alias \"%s\" refers".formatted(message, name)
                  : message.replace(suffix, "collection \"" + name + "\""));
        }
      }
      return failure;
    }

    /** Returns the result of an attempt, or else repeats it if an alias has changed. */
    @SuppressWarnings("FutureReturnValueIgnored") // The nested future is unwrapped.
    <T> CompletableFuture<T> confirm(
        CompletableFuture<T> attempt,
        RequestContext context,
        Supplier<CompletableFuture<T>> retry) {
      return attempt
          .handle((result, failure) -> {
            if (isCurrent()) {
              return failure == null
                  ? attempt
                  : CompletableFuture.<T>failedFuture(explain(failure, context));
            }
            if (result instanceof WatchStream outdated) {
              outdated.close();
            }
            if (context.deadline().isPast()) {
              throw RequestException.unavailable("an alias changed during the request; retry it");
            }
            return retry.get();
          })
          .thenCompose(Function.identity());
    }
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
    if (writes.stream().noneMatch(AliasResolver::usesCollections)) {
      return api.writeAll(writes, context, replyExecutor);
    }
    var resolutions = new ArrayList<Resolution>();
    var resolved = new ArrayList<WriteRequest>();
    for (WriteRequest write : writes) {
      resolutions.add(new Resolution());
      resolved.add(resolve(write, resolutions.getLast()));
    }
    var replies = new ArrayList<>(api.writeAll(resolved, context, replyExecutor));
    for (int i = 0; i < writes.size(); i++) {
      WriteRequest write = writes.get(i);
      Deadline deadline = Deadline.ofRequest(write.getTimeoutMs()).orEarlier(context.deadline());
      var pending = new PendingWrite(write, context.withDeadline(deadline), replyExecutor);
      replies.set(i, follow(pending, replies.get(i), resolutions.get(i), 0));
    }
    return replies;
  }

  private record PendingWrite(
      WriteRequest request, RequestContext context, Executor replyExecutor) {}

  private static boolean usesCollections(WriteRequest write) {
    Operation operation = write.getOperation();
    return operation.hasSetAlias()
        || operation.getConditionsCount() > 0
        || !CollectionNames.of(operation).isEmpty();
  }

  private static WriteRequest resolve(WriteRequest write, Resolution resolution) {
    Operation operation = CollectionNames.replace(write.getOperation(), resolution::resolve);
    if (operation.hasSetAlias()) {
      var _ = resolution.lookUp(operation.getSetAlias().getAlias());
    }
    // A client's own conditions would reveal the aliases of other users.
    Operation.Builder conditional = operation.toBuilder().clearConditions();
    resolution.names.forEach((name, alias) ->
        alias.ifPresent(it ->
            conditional.addConditions(
                CollectionCondition.newBuilder().setAlias(name).setCollection(it.collection()))));
    return write.toBuilder().setOperation(conditional).build();
  }

  /**
   * Repeats a write that the engine has rejected temporarily, or that failed for an outdated alias.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // The nested future is unwrapped.
  private CompletableFuture<WriteReply> follow(
      PendingWrite write, CompletableFuture<WriteReply> attempt, Resolution used, long waitedMs) {
    return attempt
        .handle((reply, failure) -> {
          if (failure == null
              && reply.getResult().getRejected().getCode() != ErrorCode.UNAVAILABLE) {
            return attempt;
          }
          Throwable error =
              failure == null
                  ? RequestException.rejected(reply.getResult().getRejected())
                  : failure;
          boolean outdated =
              ExceptionCauses.of(error) instanceof RequestException e
                  && e.error().getOutcome() == Outcome.NOT_APPLIED
                  && !used.isCurrent();
          if ((failure != null && !outdated)
              || waitedMs >= MAX_WAIT_MS
              || write.context.deadline().remaining().compareTo(MIN_ATTEMPT_TIME) < 0) {
            return CompletableFuture.<WriteReply>failedFuture(used.explain(error, write.context));
          }
          long delayMs = Math.min(waitedMs + FIRST_DELAY_MS, MAX_DELAY_MS);
          return pause(used, delayMs, write.replyExecutor)
              .thenCompose(_ -> retry(write, waitedMs + delayMs));
        })
        .thenCompose(Function.identity());
  }

  /** Completes after a delay, or as soon as an alias has changed. */
  private static CompletableFuture<Void> pause(Resolution used, long delayMs, Executor executor) {
    if (delayMs <= 0 || !used.isCurrent()) {
      return CompletableFuture.completedFuture(null);
    }
    Executor later =
        CompletableFuture.delayedExecutor(
            POLL_MS, TimeUnit.MILLISECONDS, task -> AsyncCalls.executeOrRun(executor, task));
    return AsyncCalls.callOn(later, () -> pause(used, delayMs - POLL_MS, executor));
  }

  private CompletableFuture<WriteReply> retry(PendingWrite write, long waitedMs) {
    var resolution = new Resolution();
    List<WriteRequest> resolved = List.of(resolve(write.request, resolution));
    var attempt = api.writeAll(resolved, write.context, write.replyExecutor).getFirst();
    return follow(write, attempt, resolution, waitedMs);
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    var resolution = new Resolution();
    var attempt = api.read(CollectionNames.replace(request, resolution::resolve), context);
    return resolution.names.isEmpty()
        ? attempt
        : resolution.confirm(attempt, context, () -> read(request, context));
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    return api.readAll(gets, context, replyExecutor);
  }

  @Override
  public CompletableFuture<WatchStream> watch(WatchRequest request, RequestContext context) {
    if (!request.hasCollection()) {
      return api.watch(request, context);
    }
    var resolution = new Resolution();
    var resolved = request.toBuilder().setCollection(resolution.resolve(request.getCollection()));
    var attempt =
        api.watch(resolved.build(), context)
            .thenApply(stream -> endOnChange(stream, request, resolution));
    return resolution.confirm(attempt, context, () -> watch(request, context));
  }

  /** Ends a watch once its name refers to another collection than at the watch's position. */
  private static WatchStream endOnChange(
      WatchStream stream, WatchRequest request, Resolution used) {
    String name = request.getCollection();
    Optional<Alias> alias = used.lookUp(name);
    if (alias.isPresent() && WatchManager.startsBefore(request, alias.get().revision())) {
      stream.close();
      throw aliasChanged(name);
    }
    return new ForwardingWatchStream(stream) {
      @Override
      protected void inspect(WatchResponse response) {
        if (!used.isCurrent()) {
          throw aliasChanged(name);
        }
      }
    };
  }

  private static RequestException aliasChanged(String name) {
    return RequestException.of(
        ErrorCode.CURSOR_EXPIRED,
        Outcome.NOT_APPLIED,
        "the alias %s has changed since the watch's position; start a new watch with a snapshot"
            .formatted(name));
  }
}
