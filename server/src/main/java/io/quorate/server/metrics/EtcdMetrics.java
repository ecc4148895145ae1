package io.quorate.server.metrics;

import com.google.common.base.CaseFormat;
import com.google.rpc.Code;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.quorate.server.admission.CallType;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.RpcMethod;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Counts and times the calls of etcd's API under etcd's names, for its standard alerts. Gateway
 * calls count as gRPC calls, as they do in etcd. Thread-safe.
 */
public final class EtcdMetrics {
  /** The timer of the Raft log's fsyncs, which is registered only while the API is on. */
  public static final String FSYNC = "etcd.disk.wal.fsync.duration";

  private static final Duration[] CALL_BUCKETS =
      IntStream.of(5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000)
          .mapToObj(Duration::ofMillis)
          .toArray(Duration[]::new);

  private record Outcome(String method, Code code) {}

  private final MeterRegistry registry;
  private final Map<Outcome, Counter> handled = new ConcurrentHashMap<>();
  private final Map<String, Timer> handling = new ConcurrentHashMap<>();

  EtcdMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  /** Records a call when it ends. One that waits for a lock or is a stream is not timed. */
  public void observe(RpcCall call) {
    RpcMethod method = call.method();
    String name = method.type().action();
    long start = System.nanoTime();
    call.onEnd(code -> {
      handled.computeIfAbsent(new Outcome(name, code), _ -> counter(method, code)).increment();
      if (method.type().kind() == CallType.Kind.UNARY) {
        handling
            .computeIfAbsent(name, _ -> timer(method))
            .record(System.nanoTime() - start, TimeUnit.NANOSECONDS);
      }
    });
  }

  private Counter counter(RpcMethod method, Code code) {
    String goName =
        switch (code) {
          case OK -> "OK";
          case CANCELLED -> "Canceled";
          default -> CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, code.name());
        };
    return Counter.builder("grpc.server.handled")
        .description("Completed calls of etcd's API")
        .tags(tags(method).and("grpc_code", goName))
        .register(registry);
  }

  private Timer timer(RpcMethod method) {
    return Timer.builder("grpc.server.handling")
        .description("Latency of the unary calls of etcd's API")
        .tags(tags(method))
        .serviceLevelObjectives(CALL_BUCKETS)
        .register(registry);
  }

  private static Tags tags(RpcMethod method) {
    String[] name = method.type().action().split("/", 2);
    String type =
        method.bidirectional() ? "bidi_stream" : method.isStreaming() ? "server_stream" : "unary";
    return Tags.of("grpc_service", name[0], "grpc_method", name[1], "grpc_type", type);
  }
}
