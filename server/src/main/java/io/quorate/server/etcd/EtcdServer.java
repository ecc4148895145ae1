package io.quorate.server.etcd;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.quorate.server.admission.Admission;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.etcd.EtcdRouter.Endpoint;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.RpcService;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts the calls of etcd's API once {@link Admission} accepts them, and ends the long-lived ones
 * when they can no longer be served. Thread-safe.
 *
 * <p>etcd's clients do not retry writes, so unary calls are served even while the port is closing.
 */
public final class EtcdServer {
  public static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  /** How long the leader may be missing before new calls that require one are rejected. */
  private static final Duration CALL_GRACE = Duration.ofSeconds(1);

  /** The same for open streams, which are expensive to establish again. */
  private static final Duration STREAM_GRACE = Duration.ofSeconds(3);

  /** How long no call must arrive before a stopping node assumes that its clients have left. */
  private static final Duration QUIET_PERIOD = Duration.ofMillis(100);

  private record Backend(KvApi api, EtcdMember member) {}

  private final Admission admission;
  private final GrpcErrorMapper errors;
  private final NodeHealth health;
  private final EtcdRouter router;
  private final AtomicInteger unaryCalls = new AtomicInteger();

  /** The streams and waiting calls, and whether each requires a leader. */
  private final Map<RpcCall, Boolean> longCalls = new ConcurrentHashMap<>();

  private volatile @Nullable Backend backend;
  private volatile boolean stopping = true;
  private volatile boolean calledWhileStopping;

  /** How long the leader has been missing. Only {@link #check} writes this field. */
  private volatile Duration leaderless = Duration.ZERO;

  public EtcdServer(
      NodeConfig config, Admission admission, GrpcErrorMapper errors, NodeHealth health) {
    this.admission = admission;
    this.errors = errors;

    this.health = health;
    this.router =
        new EtcdRouter(
            this::open, new EtcdPages(admission, health, NodeHealth.recent(health::status)));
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
  }

  /** Rejects new calls and ends the long-lived ones, until {@link #serve} is called again. */
  public void suspend() {
    backend = null;
    pause();
  }

  /** Ends the long-lived calls, and rejects new ones until {@link #resume} is called. */
  public void pause() {
    stopping = true;
    longCalls.keySet().forEach(call -> call.fail(EtcdError.STOPPED.exception()));
  }

  public void resume() {
    stopping = false;
  }

  /**
   * Returns why clients must use other members. Until {@link #resume} is called, the member must
   * also have caught up and know who may do what.
   */
  public Optional<String> notServingReason() {
    Backend current = backend;
    if (current == null) {
      return Optional.of(health.notServingMessage());
    }
    EtcdMember member = current.member;
    return member
        .health
        .noDataReason()
        .or(() -> stopping ? member.health.notCaughtUpReason() : Optional.empty())
        .or(() -> stopping ? admission.authorizer().unavailableReason() : Optional.empty())
        .or(() -> Optional.of(member.turnedOffReason()).filter(_ -> !member.isTurnedOn()));
  }

  /** Returns false if the cluster's mode or its leader's configuration keeps the API off. */
  public boolean isEnabled() {
    Backend current = backend;
    return current == null || current.member.isEnabled();
  }

  /** Calls {@link #pause}, and blocks until the unary calls have completed or timed out. */
  public void drain() throws InterruptedException {
    pause();
    Deadline deadline = Deadline.after(Deadline.DEFAULT);
    do {
      calledWhileStopping = false;
      Thread.sleep(QUIET_PERIOD);
    } while ((calledWhileStopping || unaryCalls.get() > 0) && !deadline.isPast());
  }

  /** Returns the caller of each long-lived call. */
  public Stream<Caller> callers() {
    return longCalls.keySet().stream().map(RpcCall::caller);
  }

  /** Ends the calls that lack a required leader. Must run once per {@link #CHECK_INTERVAL}. */
  public void check() {
    Backend current = backend;
    boolean missing = current != null && !current.member.hasLeader.getAsBoolean();
    leaderless = missing ? leaderless.plus(CHECK_INTERVAL) : Duration.ZERO;
    if (leaderless.compareTo(STREAM_GRACE) >= 0) {
      longCalls.forEach((call, requiresLeader) -> {
        if (requiresLeader) {
          call.fail(EtcdError.NO_LEADER.exception());
        }
      });
    }
  }

  @CanIgnoreReturnValue
  private Backend requireBackend() {
    Backend current = backend;
    if (current == null || !current.member.isTurnedOn()) {
      throw EtcdError.STOPPED.exception();
    }
    return current;
  }

  private void open(Endpoint endpoint, RpcCall call) {
    if (stopping) {
      calledWhileStopping = true;
    }
    Backend serving = backend;
    if (serving != null) {
      serving.member.metrics.observe(call);
    }
    Caller caller = EtcdAuth.callerOf(call);
    call.mapErrors(
        failure -> EtcdError.of(errors.toError(failure), caller, call.method().isStreaming()));
    try {
      Backend current = requireBackend();
      call.admit(admission, caller);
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
          requireBackend();
          return stream.receive(request);
        });
  }
}
