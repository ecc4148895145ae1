package io.quorate.server.etcd;

import com.google.protobuf.Message;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.etcd.EtcdRouter.Endpoint;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.RpcException;
import io.quorate.server.rpc.RpcMethod;
import io.quorate.server.rpc.RpcService;
import io.quorate.server.rpc.RpcStream;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.ClientLimiter;
import io.quorate.server.security.Rule;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Admits the calls of etcd's API from both ports: it authorizes and counts them, and ends the
 * long-lived ones when they can no longer be served. Thread-safe.
 *
 * <p>etcd's clients do not retry writes. A call therefore waits for a node that is starting, and a
 * node that is stopping serves unary calls for as long as it can.
 */
public final class EtcdServer {
  public static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  /** How long the leader may be missing before new calls that require one are rejected. */
  private static final Duration CALL_GRACE = Duration.ofSeconds(1);

  /** The same for open streams, which are expensive to establish again. */
  private static final Duration STREAM_GRACE = Duration.ofSeconds(3);

  /** How long no call must arrive before a stopping node assumes that its clients have left. */
  private static final Duration QUIET_PERIOD = Duration.ofMillis(100);

  private static final int ADMISSION_RETRY_MS = 20;
  private static final int CALL_BYTES = 4 << 10;

  private record Backend(KvApi api, EtcdMember member) {}

  private final Authorizer authorizer;
  private final GrpcErrorMapper errors;
  private final Supplier<String> unavailableReason;
  private final EtcdRouter router = new EtcdRouter(this::open);
  private final ClientLimiter activeCalls = ClientLimiter.ofCalls("open calls", CALL_BYTES);
  private final ClientLimiter passiveCalls =
      ClientLimiter.ofCalls("watch streams and waiting calls", CALL_BYTES);
  private final ClientLimiter unverifiedCalls =
      ClientLimiter.ofCalls("unauthenticated calls", CALL_BYTES);

  /** The streams and waiting calls, and whether each requires a leader. */
  private final Map<RpcCall, Boolean> longCalls = new ConcurrentHashMap<>();

  private volatile @Nullable Backend backend;
  private volatile boolean suspended;
  private volatile boolean stopping;
  private volatile boolean calledWhileStopping;

  /** How long the leader has been missing. Only {@link #check} writes this field. */
  private volatile Duration leaderless = Duration.ZERO;

  public EtcdServer(
      NodeConfig config,
      Authorizer authorizer,
      GrpcErrorMapper errors,
      Supplier<String> unavailableReason) {
    this.authorizer = authorizer;
    this.errors = errors;
    this.unavailableReason = unavailableReason;
    EtcdKv.register(router);
    EtcdLeases.register(router);
    WatchMultiplexer.register(router, config.get(EtcdSettings.PROGRESS_NOTIFY_INTERVAL));
    new EtcdLocks(config.lockWaitLimits()).register(router);
    new EtcdAuth(authorizer).register(router);
    new EtcdStatus(authorizer).register(router);
  }

  public RpcService service() {
    return router;
  }

  /** Starts serving. The API must authorize its requests, but not count them toward rate limits. */
  public void serve(KvApi api, EtcdMember member) {
    backend = new Backend(RequestBatcher.decorate(api), member);
    suspended = false;
  }

  /** Rejects new calls and ends the long-lived ones, until {@link #serve} is called again. */
  public void suspend() {
    suspended = true;
    backend = null;
    endLongCalls(RequestException.unavailable(unavailableReason.get()));
  }

  /** Ends the long-lived calls, and blocks for up to {@code timeout} until no others are open. */
  public void drain(Duration timeout) throws InterruptedException {
    stopping = true;
    endLongCalls(EtcdError.STOPPED.exception());
    Deadline deadline = Deadline.after(timeout);
    do {
      calledWhileStopping = false;
      Thread.sleep(QUIET_PERIOD);
    } while ((calledWhileStopping || activeCalls.size() > 0) && !deadline.isPast());
    suspend();
  }

  /** Returns the caller of each long-lived call. */
  public Stream<Caller> callers() {
    return longCalls.keySet().stream().map(RpcCall::caller);
  }

  /** Ends the calls that can no longer be served. Must run once per {@link #CHECK_INTERVAL}. */
  public void check() {
    try {
      Duration longer = leaderless.plus(CHECK_INTERVAL);
      leaderless = requireBackend().member.hasLeader.getAsBoolean() ? Duration.ZERO : longer;
    } catch (RequestException | RpcException e) {
      endLongCalls(e);
    }
    if (leaderless.compareTo(STREAM_GRACE) >= 0) {
      longCalls.forEach(
          (call, requiresLeader) -> {
            if (requiresLeader) {
              call.fail(EtcdError.NO_LEADER.exception());
            }
          });
    }
  }

  private void endLongCalls(RuntimeException reason) {
    longCalls.keySet().forEach(call -> call.fail(reason));
  }

  private Backend requireBackend() {
    Backend current = backend;
    if (current == null) {
      throw RequestException.unavailable(unavailableReason.get());
    }
    current.member.requireServing();
    return current;
  }

  private void open(Endpoint endpoint, RpcCall call) {
    if (stopping) {
      calledWhileStopping = true;
    }
    Caller caller = EtcdAuth.callerOf(call);
    call.mapErrors(
        failure ->
            ExceptionCauses.of(failure) instanceof RpcException exact
                ? exact
                : EtcdError.of(errors.toError(failure), caller, call.method().isStreaming()));
    admit(endpoint, call, caller, Deadline.after(Deadline.DEFAULT));
  }

  private void admit(Endpoint endpoint, RpcCall call, Caller caller, Deadline deadline) {
    if (call.ended().isDone()) {
      return;
    }
    Caller verified = caller;
    try {
      Backend current;
      try {
        current = requireBackend();
        verified = authorizer.authorize(caller, endpoint.rule(), endpoint.action());
      } catch (RequestException e) {
        // After an error, gRPC clients try another node. Patroni does so only after a timeout.
        if (!EtcdError.hasCode(e, ErrorCode.UNAVAILABLE)
            || stopping
            || deadline.isPast()
            || (suspended && !call.isHttp())) {
          throw EtcdError.hasCode(e, ErrorCode.UNAVAILABLE) && !authorizer.maySeeProbeReason(caller)
              ? RequestException.unavailable(
                  "this node is not serving; authenticate to see the reason")
              : e;
        }
        var slot = unverifiedCalls.acquire(caller.host());
        after(ADMISSION_RETRY_MS, call)
            .execute(
                () -> {
                  slot.close();
                  admit(endpoint, call, caller, deadline);
                });
        return;
      }
      start(endpoint, call, verified, current);
    } catch (RuntimeException e) {
      authorizer.countIfLimited(verified, e);
      call.fail(e);
    }
  }

  private void start(Endpoint endpoint, RpcCall call, Caller caller, Backend current) {
    boolean requiresLeader = "true".equals(call.metadata("hasleader"));
    if (requiresLeader
        && leaderless.compareTo(CALL_GRACE) >= 0
        && !current.member.hasLeader.getAsBoolean()) {
      throw EtcdError.NO_LEADER.exception();
    }
    boolean authenticated = endpoint.rule() != Rule.PUBLIC;
    if (!authenticated) {
      closeAfter(call, unverifiedCalls.acquire(caller.host()));
    } else if (call.method().isPassive()) {
      closeAfter(call, passiveCalls.acquire(caller.client()));
    } else {
      closeAfter(call, activeCalls.acquire(call.method().shareOf(caller)));
      closeAfter(call, authorizer.openCall(caller));
    }
    call.admit(caller, authenticated);
    // A unary call is never interrupted, so that its caller learns the outcome.
    if (call.method().kind() != RpcMethod.Kind.UNARY) {
      closeAfter(call, authorizer.watch(caller, endpoint.rule(), endpoint.action(), call::fail));
      longCalls.put(call, requiresLeader);
      closeAfter(call, () -> longCalls.remove(call));
      if (stopping || !current.equals(backend)) {
        throw EtcdError.STOPPED.exception();
      }
    }
    var admitted =
        new EtcdCall(call, current.api, current.member, () -> current.equals(backend), false);
    var stream = endpoint.open().apply(admitted);
    call.start(
        stream,
        request -> {
          EtcdProtocol.requireKnownFields(request);
          // The client can delay a request until the API has been turned off.
          current.member.requireServing();
          return authenticated ? countAndReceive(call, stream, request) : stream.receive(request);
        });
  }

  /**
   * Applies the caller's rate limit. A stream is slowed down instead of failed, because its client
   * would reconnect and repeat all its requests at once.
   */
  private CompletableFuture<?> countAndReceive(
      RpcCall call, RpcStream<Message, ?> stream, Message request) {
    if (call.ended().isDone()) {
      return call.ended();
    }
    try {
      authorizer.countRequest(call.caller());
    } catch (LimitExceededException e) {
      if (!call.method().isStreaming()) {
        authorizer.countIfLimited(call.caller(), e);
        throw e;
      }
      return AsyncCalls.callOn(
          after(e.error().getRetryAfterMs(), call), () -> countAndReceive(call, stream, request));
    }
    return stream.receive(request);
  }

  private static Executor after(int delayMs, RpcCall call) {
    return CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, call.executor());
  }

  private static void closeAfter(RpcCall call, Authorizer.Registration registration) {
    var _ = call.ended().thenRun(registration::close);
  }
}
