package io.quorate.server.security;

import com.google.protobuf.Message;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CollectionList;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Permission;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ForwardingWatchStream;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi;
import io.quorate.server.api.WriteApi;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes every read, write and watch before passing it on with the caller's verified identity.
 * A denied request does not affect the others in its batch. Thread-safe; never blocks.
 */
public record AuthorizedKv(Authorizer authorizer, KvApi api)
    implements WriteApi, ReadApi, WatchApi {

  /** How to check one type of request, and how to name it in the audit log. */
  private record Kind<Q>(BiPredicate<PermissionCheck, Q> check, Function<Q, String> action) {}

  private static final Kind<WriteRequest> WRITE =
      new Kind<>(
          (check, write) -> check.write(write.getOperation()),
          write -> action(write.getOperation().getKindCase()));
  private static final Kind<ReadRequest> READ =
      new Kind<>(PermissionCheck::read, read -> action(read.getKindCase()));
  private static final Kind<WatchRequest> WATCH = new Kind<>(PermissionCheck::watch, _ -> "watch");

  /** How often an open watch is checked for an expired token while the policy is unchanged. */
  private static final Duration WATCH_RECHECK_INTERVAL = Duration.ofMillis(500);

  static String action(Enum<?> kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
    return dispatch(
        WRITE,
        writes,
        context,
        (allowed, access) -> {
          var replies = api.writes().writeAll(allowed, access.context, replyExecutor);
          for (int i = 0; i < allowed.size(); i++) {
            Operation operation = allowed.get(i).getOperation();
            Message audited = auditedPart(operation);
            if (audited != null) {
              authorizer
                  .audit()
                  .adminAction(
                      access.context.caller(),
                      action(operation.getKindCase()),
                      AuditParameters.of(audited),
                      replies.get(i).thenAccept(WriteApi::requireAccepted));
            }
          }
          return access.identity.permissions().isAdmin()
              ? replies
              : replies.stream().map(EmbedderUrls::hide).toList();
        });
  }

  /** Returns the request that the audit log records for an operation, or null if there is none. */
  private static @Nullable Message auditedPart(Operation operation) {
    return OperationInfo.of(operation).scope() == OperationInfo.Scope.COLLECTION
        ? OperationInfo.message(operation)
        : null;
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    return dispatch(READ, List.of(request), context, (_, access) -> List.of(read(request, access)))
        .getFirst();
  }

  private CompletableFuture<ReadReply> read(ReadRequest request, Access access) {
    return api.reads()
        .read(request, access.context)
        .thenCompose(reply -> {
          Identity now = recheck(READ, request, access);
          if (now.permissions().isAdmin()) {
            return CompletableFuture.completedFuture(reply);
          }
          if ((reply.hasLease() || reply.hasLeases() || reply.hasLocks())
              && !now.principal().equals(access.identity.principal())) {
            // A reply has only the leases that its caller may see. The caller's identity has
            // changed since the read started, so repeat the read.
            return read(request, access(access.context));
          }
          if (reply.hasLease() && !reply.getLease().getFound()) {
            return auditHiddenLease(request, access).thenApply(_ -> reply);
          }
          if (reply.hasLease()) {
            return CompletableFuture.completedFuture(withReadableKeys(reply, now.permissions()));
          }
          if (reply.getScan().hasCollection()) {
            ReadReply.Builder hidden = reply.toBuilder();
            hidden
                .getScanBuilder()
                .setCollection(EmbedderUrls.hide(reply.getScan().getCollection()));
            return CompletableFuture.completedFuture(hidden.build());
          }
          return reply.hasCollections()
              ? visibleCollections(request, reply, now.permissions(), access)
              : CompletableFuture.completedFuture(reply);
        });
  }

  /** Removes the names of a lease's keys that its owner may not read. */
  private static ReadReply withReadableKeys(ReadReply reply, Permissions permissions) {
    var lease = reply.getLease().toBuilder().clearAttachedKeys();
    reply.getLease().getAttachedKeysList().stream()
        .filter(key -> permissions.allowsKey(Permission.READ, key))
        .forEach(lease::addAttachedKeys);
    return reply.toBuilder().setLease(lease).build();
  }

  /**
   * Audits the read of a lease that appeared to be missing, if it exists but belongs to another
   * user. The result never fails, because the audit must not change the caller's reply.
   */
  private CompletableFuture<?> auditHiddenLease(ReadRequest request, Access access) {
    return api.reads()
        .read(request, new RequestContext(access.context.deadline(), Caller.SELF))
        .thenAccept(unfiltered -> {
          if (unfiltered.getLease().getFound()) {
            String lease = "lease " + request.getLeaseGet().getLeaseId();
            authorizer.deniedAsNonOwner(access.context.caller(), request.getKindCase(), lease);
          }
        })
        .exceptionally(_ -> null);
  }

  /**
   * Removes the collections on which the caller has no grant. The position of the next page is a
   * collection's name too, so further pages are read until the caller may see that name.
   */
  private CompletableFuture<ReadReply> visibleCollections(
      ReadRequest request, ReadReply reply, Permissions permissions, Access access) {
    List<Collection> visible =
        reply.getCollections().getCollectionsList().stream()
            .filter(collection -> permissions.seesCollection(collection.getName()))
            .map(EmbedderUrls::hide)
            .toList();
    UnaryOperator<CollectionList> prepend =
        rest -> CollectionList.newBuilder().addAllCollections(visible).mergeFrom(rest).build();
    String next = reply.getCollections().getNextPage();
    CompletableFuture<CollectionList> rest;
    if (next.isEmpty() || permissions.seesCollection(next)) {
      rest =
          CompletableFuture.completedFuture(CollectionList.newBuilder().setNextPage(next).build());
    } else {
      var nextPage = request.toBuilder();
      nextPage.getListCollectionsBuilder().setPage(next);
      rest = read(nextPage.build(), access).thenApply(ReadReply::getCollections);
    }
    return rest.thenApply(prepend).thenApply(all -> reply.toBuilder().setCollections(all).build());
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    return dispatch(
        READ,
        gets,
        context,
        (allowed, access) -> {
          var replies = api.reads().readAll(allowed, access.context, replyExecutor);
          List<CompletableFuture<ReadReply>> checked = new ArrayList<>(replies.size());
          for (int i = 0; i < replies.size(); i++) {
            ReadRequest get = allowed.get(i);
            checked.add(
                replies
                    .get(i)
                    .thenApply(reply -> {
                      recheck(READ, get, access);
                      return reply;
                    }));
          }
          return checked;
        });
  }

  @Override
  public CompletableFuture<WatchStream> watch(WatchRequest request, RequestContext context) {
    return this.<WatchRequest, WatchStream>dispatch(
            WATCH, List.of(request), context, (_, access) -> List.of(openWatch(request, access)))
        .getFirst();
  }

  private CompletableFuture<WatchStream> openWatch(WatchRequest request, Access access) {
    Authorizer.Registration slot;
    try {
      slot = authorizer.openWatch(access.context.caller());
    } catch (RequestException e) {
      authorizer.countIfLimited(access.context.caller(), e);
      return CompletableFuture.failedFuture(e);
    }
    return api.watches()
        .watch(request, access.context)
        .thenApply(stream -> checkEachResponse(stream, request, access, slot))
        .whenComplete((_, failure) -> {
          if (failure != null) {
            slot.close();
          }
        });
  }

  /**
   * Checks the caller's access after each response has been read, so that the caller never receives
   * a change that was applied after the access was revoked. Progress marks make an idle watch
   * notice a revocation too.
   */
  private WatchStream checkEachResponse(
      WatchStream stream, WatchRequest request, Access access, Authorizer.Registration slot) {
    return new ForwardingWatchStream(stream) {
      private Access checked = access;
      private Deadline nextCheck = Deadline.after(WATCH_RECHECK_INTERVAL);

      @Override
      protected void inspect(WatchResponse response) {
        if (!isCurrent(checked) || nextCheck.isPast()) {
          checked = checkAgain(WATCH, request, checked);
          nextCheck = Deadline.after(WATCH_RECHECK_INTERVAL);
        }
      }

      @Override
      public void close() {
        super.close();
        slot.close();
      }
    };
  }

  /**
   * An authenticated caller, and the version of the policy that authenticated it.
   *
   * @param context the request's context with the verified identity
   */
  private record Access(
      @Nullable Object policyVersion,
      boolean enforced,
      Identity identity,
      RequestContext context) {}

  /** Executes the allowed requests of a batch, and returns one future for each. */
  private interface Batch<Q, R> {
    List<CompletableFuture<R>> execute(List<Q> allowed, Access access);
  }

  private Access access(RequestContext context) {
    CompiledPolicy policy = authorizer.policy();
    Identity identity = Authorizer.authenticate(policy, context.caller());
    Caller caller = context.caller().authorizedAs(identity.principal());
    return new Access(
        policy == null ? null : policy.version,
        policy != null && policy.enforced,
        identity,
        context.withCaller(caller));
  }

  /** Returns whether a request's caller has any grant on a collection. */
  public boolean seesCollection(RequestContext context, String name) {
    return access(context).identity.permissions().seesCollection(name);
  }

  private boolean isCurrent(Access access) {
    return Objects.equals(authorizer.policyVersion(), access.policyVersion);
  }

  private <Q, R> List<CompletableFuture<R>> dispatch(
      Kind<Q> kind, List<Q> requests, RequestContext context, Batch<Q, R> batch) {
    Access access;
    try {
      access = access(context);
    } catch (RequestException e) {
      requests.forEach(
          request -> authorizer.denied(context.caller(), kind.action.apply(request), e));
      return Collections.nCopies(requests.size(), CompletableFuture.failedFuture(e));
    }
    if (!access.enforced) {
      return batch.execute(requests, access);
    }
    List<Q> allowed = new ArrayList<>(requests.size());
    List<@Nullable RequestException> errors = new ArrayList<>(requests.size());
    for (Q request : requests) {
      try {
        check(kind, request, access);
        allowed.add(request);
        errors.add(null);
      } catch (RequestException e) {
        errors.add(authorizer.denied(access.context.caller(), kind.action.apply(request), e));
      }
    }
    if (allowed.size() == requests.size()) {
      return batch.execute(requests, access);
    }
    Iterator<CompletableFuture<R>> executed =
        allowed.isEmpty() ? Collections.emptyIterator() : batch.execute(allowed, access).iterator();
    List<CompletableFuture<R>> replies = new ArrayList<>(requests.size());
    for (RequestException error : errors) {
      replies.add(error == null ? executed.next() : CompletableFuture.failedFuture(error));
    }
    return replies;
  }

  private static <Q> void check(Kind<Q> kind, Q request, Access access) {
    if (!access.identity.permissions().isAdmin()) {
      var _ = kind.check.test(new PermissionCheck(access.identity), request);
    }
  }

  /**
   * Checks a read again if the policy has changed since it started, because its result may contain
   * data that was written after the caller lost access. Returns the caller's current identity.
   */
  private <Q> Identity recheck(Kind<Q> kind, Q request, Access earlier) {
    return isCurrent(earlier) ? earlier.identity : checkAgain(kind, request, earlier).identity;
  }

  private <Q> Access checkAgain(Kind<Q> kind, Q request, Access earlier) {
    try {
      Access now = access(earlier.context);
      check(kind, request, now);
      return now;
    } catch (RequestException e) {
      throw authorizer.denied(earlier.context.caller(), kind.action.apply(request), e);
    }
  }
}
