package io.quorate.server.etcd;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.CallType;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.etcd.EtcdRouter.Endpoint;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.RpcException;
import io.quorate.server.rpc.RpcService;
import io.quorate.server.security.Rule;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts the calls of etcd's API from both ports once {@link Admission} accepts them, and ends the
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

  /** Counts a call while it waits for the node, whose policy may not be known yet. */
  private static final CallType POSTPONED =
      new CallType("", Rule.PUBLIC, CallType.Kind.UNARY, Priority.NORMAL);

  private record Backend(KvApi api, EtcdMember member) {}

  private final Admission admission;
  private final GrpcErrorMapper errors;
  private final Supplier<String> unavailableReason;
  private final EtcdRouter router = new EtcdRouter(this::open);
  private final AtomicInteger unaryCalls = new AtomicInteger();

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
      Admission admission,
      GrpcErrorMapper errors,
      Supplier<String> unavailableReason) {
    this.admission = admission;
    this.errors = errors;
    this.unavailableReason = unavailableReason;
    new EtcdKv(config).register(router);
    EtcdLeases.register(router);
    WatchMultiplexer.register(router, config.get(EtcdSettings.PROGRESS_NOTIFY_INTERVAL));
    new EtcdLocks(config.lockWaitLimits()).register(router);
    new EtcdAuth(admission).register(router);
    new EtcdStatus(admission).register(router);
  }

  public RpcService service() {
    return router;
  }

  /** Starts serving. The API must authorize its requests. */
  public void serve(KvApi api, EtcdMember member) {
    backend = new Backend(RequestBatcher.decorate(api, admission.process().requests()), member);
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
    } while ((calledWhileStopping || unaryCalls.get() > 0) && !deadline.isPast());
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
      longCalls.forEach((call, requiresLeader) -> {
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
        failure -> EtcdError.of(errors.toError(failure), caller, call.method().isStreaming()));
    admit(endpoint, call, caller, Deadline.after(Deadline.DEFAULT));
  }

  private void admit(Endpoint endpoint, RpcCall call, Caller caller, Deadline deadline) {
    if (call.ended().isDone()) {
      return;
    }
    try {
      Backend current;
      try {
        current = requireBackend();
        call.admit(admission, caller);
      } catch (RequestException e) {
        // After an error, gRPC clients try another node. Patroni does so only after a timeout.
        if (!EtcdError.hasCode(e, ErrorCode.UNAVAILABLE)
            || stopping
            || deadline.isPast()
            || (suspended && !call.isHttp())) {
          throw EtcdError.hasCode(e, ErrorCode.UNAVAILABLE)
                  && !admission.authorizer().maySeeProbeReason(caller)
              ? RequestException.unavailable(
                  "this node is not serving; authenticate to see the reason")
              : e;
        }
        Ticket postponed = admission.admit(POSTPONED, caller, _ -> {});
        call.after(ADMISSION_RETRY_MS)
            .execute(() -> {
              postponed.close();
              admit(endpoint, call, caller, deadline);
            });
        return;
      }
      start(endpoint, call, current);
    } catch (RuntimeException e) {
      call.fail(e);
    }
  }

  private void start(Endpoint endpoint, RpcCall call, Backend current) {
    boolean requiresLeader = "true".equals(call.metadata("hasleader"));
    if (requiresLeader
        && leaderless.compareTo(CALL_GRACE) >= 0
        && !current.member.hasLeader.getAsBoolean()) {
      throw EtcdError.NO_LEADER.exception();
    }
    if (call.method().type().isLongLived()) {
      longCalls.put(call, requiresLeader);
      var _ = call.ended().thenRun(() -> longCalls.remove(call));
      if (stopping || !current.equals(backend)) {
        throw EtcdError.STOPPED.exception();
      }
    } else {
      unaryCalls.incrementAndGet();
      var _ = call.ended().thenRun(unaryCalls::decrementAndGet);
    }
    var admitted =
        new EtcdCall(call, current.api, current.member, () -> current.equals(backend), false);
    var stream = endpoint.apply(admitted);
    call.start(
        stream,
        request -> {
          EtcdProtocol.requireKnownFields(request);
          // The client can delay a request until the API has been turned off.
          current.member.requireServing();
          return stream.receive(request);
        });
  }
}
