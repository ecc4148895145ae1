package io.quorate.server.etcd;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.CallType;
import io.quorate.server.api.Caller;
import io.quorate.server.api.MemoryMonitor;
import io.quorate.server.api.Priority;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.rpc.RpcService.Page;
import io.quorate.server.security.Rule;
import io.quorate.status.NodeState;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Serves etcd's version, metrics and health checks in etcd's formats. May block briefly. */
record EtcdPages(Admission admission, NodeHealth health, Supplier<NodeStatus> status) {
  private static final String JSON = "application/json";
  private static final String TEXT = "text/plain; charset=utf-8";
  private static final String SERIALIZABLE = "serializable_read";
  private static final String LINEARIZABLE = "linearizable_read";
  private static final CallType METRICS =
      new CallType("GET /metrics", Rule.CLUSTER_READ, CallType.Kind.PROBE, Priority.NORMAL);

  @Nullable Page get(String path, List<String> query, Caller caller) {
    return switch (path) {
      case "/version" ->
          new Page(
              200,
              JSON,
              "{\"etcdserver\":\"" + EtcdProtocol.VERSION + "\",\"etcdcluster\":\"3.5.0\"}");
      case "/metrics" -> metrics(caller);
      case "/health" -> health(query, caller);
      case "/livez" -> run(List.of(SERIALIZABLE), query, caller);
      case "/readyz" -> run(List.of("data_corruption", SERIALIZABLE, LINEARIZABLE), query, caller);
      case "/livez/serializable_read",
          "/readyz/data_corruption",
          "/readyz/serializable_read",
          "/readyz/linearizable_read" ->
          run(List.of(path.substring(path.lastIndexOf('/') + 1)), query, caller);
      default -> null;
    };
  }

  private Page metrics(Caller caller) {
    admission.admit(METRICS, caller, _ -> {}).close();
    // `etcdctl check datascale` cannot parse this metric if it has labels.
    String memory = "process_resident_memory_bytes " + MemoryMonitor.residentBytes() + "\n";
    return new Page(200, "text/plain; version=0.0.4; charset=utf-8", health.metrics() + memory);
  }

  private Page health(List<String> query, Caller caller) {
    Optional<String> failure =
        !query.contains("exclude=NOSPACE") && NodeState.of(status.get()) == NodeState.DISK_FULL
            ? Optional.of("ALARM NOSPACE")
            : check(query.contains("serializable=true") ? SERIALIZABLE : LINEARIZABLE, caller);
    var body =
        JsonNodeFactory.instance
            .objectNode()
            .put("health", String.valueOf(failure.isEmpty()))
            .put("reason", failure.orElse(""));
    return new Page(failure.isEmpty() ? 200 : 503, JSON, body.toString());
  }

  private Page run(List<String> checks, List<String> query, Caller caller) {
    String report =
        checks.stream()
            .filter(name -> !query.contains("exclude=" + name))
            .map(name ->
                check(name, caller)
                    .map(reason -> "[-]" + name + " failed: " + reason + "\n")
                    .orElse("[+]" + name + " ok\n"))
            .collect(joining());
    if (report.contains("[-]")) {
      return new Page(503, TEXT, report + "\n");
    }
    boolean verbose = query.stream().anyMatch(parameter -> parameter.matches("verbose(=.*)?"));
    return new Page(200, TEXT, (verbose ? report : "") + "ok\n");
  }

  /** Returns why a check fails. A member that finds its data damaged closes the port instead. */
  private Optional<String> check(String name, Caller caller) {
    boolean visible = admission.authorizer().maySeeProbeReason(caller);
    return (name.equals(LINEARIZABLE) ? health.notReadyReason() : health.notLiveReason())
        .map(reason -> visible ? reason : "authenticate to see the reason");
  }
}
