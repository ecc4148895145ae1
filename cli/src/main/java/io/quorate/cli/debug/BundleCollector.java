package io.quorate.cli.debug;

import static io.quorate.cli.debug.BundleItem.redactJson;
import static io.quorate.cli.debug.BundleItem.redactLines;

import com.google.common.net.HostAndPort;
import com.google.protobuf.Message;
import io.quorate.cli.cluster.LeaderHistoryCommand;
import io.quorate.cli.cluster.StatusTable;
import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateException;
import io.quorate.json.Json;
import io.quorate.server.http.route.ApiJson;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds the nodes of a cluster and collects the files of a debug bundle. Requests run concurrently,
 * so the time taken does not grow with the number of unresponsive nodes.
 *
 * @param statusReply supplies the message behind the latest status that {@code admin} returned
 */
record BundleCollector(Admin admin, Supplier<Message> statusReply, DebugHttpClient http) {
  /** The distance from the gRPC port to the HTTP port, unless the ports are set individually. */
  private static final int HTTP_PORT_OFFSET = 2;

  private static final List<Source> SOURCES =
      List.of(
          new Source("status.json", "/status", BundleItem::redactJson),
          new Source("cluster.json", "/v1/cluster", BundleItem::redactJson),
          new Source("elections.json", "/v1/cluster/elections", BundleItem::redactJson),
          new Source("config.json", "/v1/debug/config", BundleItem::redactJson),
          new Source("logs.jsonl", "/v1/debug/logs", BundleCollector::logLines),
          new Source("metrics.txt", "/metrics", body -> body),
          new Source("threads.txt", "/v1/debug/threads", BundleCollector::threadDump));

  /** A file that is collected from each node. */
  private record Source(String file, String path, Converter converter) {}

  private interface Converter {
    String convert(String body) throws IOException;
  }

  /**
   * A node to collect from.
   *
   * @param name the name of the node, or its address if the name is unknown
   * @param address the HTTP address
   */
  record Target(String name, String address) {}

  /** A node and its files, whose names include the node's directory. */
  record NodeFiles(Target node, List<BundleItem> items) {
    boolean hasFiles() {
      return items.stream().anyMatch(BundleItem::collected);
    }
  }

  record Contents(List<BundleItem> cluster, List<NodeFiles> nodes) {
    List<BundleItem> items() {
      var all = new ArrayList<>(cluster);
      nodes.forEach(node -> all.addAll(node.items()));
      return all;
    }
  }

  /**
   * Collects everything that is available.
   *
   * @param endpoints the gRPC addresses that the user has specified
   * @param httpEndpoints the HTTP addresses to collect from; if empty, they are discovered
   */
  Contents collect(List<String> endpoints, List<String> httpEndpoints) {
    var elections =
        async(() ->
            BundleItem.collect(
                "elections.txt",
                () -> redactLines(LeaderHistoryCommand.explain(admin.elections(0)))));
    var described = endpoints.stream().map(endpoint -> async(() -> describe(endpoint))).toList();
    var cluster = new ArrayList<BundleItem>();
    var byGrpcAddress = new LinkedHashMap<String, Target>();
    try {
      ClusterStatus status = admin.statusFromAllEndpoints();
      cluster.add(BundleItem.collect("status.txt", () -> redactLines(StatusTable.of(status))));
      cluster.add(
          BundleItem.collect("status.json", () -> redactJson(ApiJson.toText(statusReply.get()))));
      byGrpcAddress.putAll(targets(status));
    } catch (QuorateException e) {
      cluster.add(BundleItem.failed("status.txt", String.valueOf(e.getMessage())));
      cluster.add(BundleItem.failed("status.json", String.valueOf(e.getMessage())));
    }
    for (int i = 0; i < endpoints.size(); i++) {
      if (!byGrpcAddress.containsKey(endpoints.get(i))) {
        byGrpcAddress.put(endpoints.get(i), described.get(i).join());
      }
    }
    var targets =
        httpEndpoints.isEmpty()
            ? byGrpcAddress.values().stream()
            : httpEndpoints.stream().map(address -> new Target(address, address));
    var pending = targets.distinct().map(target -> async(() -> fetch(target))).toList();
    var nodes = inDirectories(pending.stream().map(CompletableFuture::join).toList());
    cluster.add(elections.join());
    return new Contents(cluster, nodes);
  }

  /** Returns the members and mirrors of a cluster by their gRPC addresses. */
  static Map<String, Target> targets(ClusterStatus status) {
    var targets = new LinkedHashMap<String, Target>();
    status.nodes().forEach(node -> targets.put(node.address(), target(node)));
    for (var mirror : status.mirrors()) {
      targets.put(mirror.address(), target(mirror.name(), mirror.address(), mirror.httpAddress()));
    }
    return targets;
  }

  /** Asks an endpoint for its HTTP address, in case the cluster's status does not list it. */
  private Target describe(String endpoint) {
    try {
      return target(admin.localStatus(endpoint));
    } catch (QuorateException e) {
      // A node that is halted or has not found its cluster rejects the call, but serves HTTP.
      return target(endpoint, endpoint, Optional.empty());
    }
  }

  private static Target target(NodeStatus node) {
    return target(node.name(), node.address(), node.addresses().http());
  }

  private static Target target(String name, String grpc, Optional<String> http) {
    return new Target(name, http.orElseGet(() -> defaultHttpAddress(grpc)));
  }

  private static String defaultHttpAddress(String grpc) {
    try {
      var address = HostAndPort.fromString(grpc);
      return HostAndPort.fromParts(address.getHost(), address.getPort() + HTTP_PORT_OFFSET)
          .toString();
    } catch (IllegalArgumentException | IllegalStateException e) {
      // The requests to this address fail, so the manifest lists the node as unreachable.
      return grpc;
    }
  }

  private NodeFiles fetch(Target target) {
    var pending = SOURCES.stream().map(source -> async(() -> fetch(target, source))).toList();
    var items = pending.stream().map(CompletableFuture::join).toList();
    String name = reportedName(items.getFirst()).orElse(target.name());
    return new NodeFiles(new Target(name, target.address()), items);
  }

  private BundleItem fetch(Target target, Source source) {
    return BundleItem.collect(
        source.file(), () -> source.converter().convert(http.get(target.address(), source.path())));
  }

  private static Optional<String> reportedName(BundleItem status) {
    try {
      return status.collected()
          ? Optional.of(field(status.text(), "id", String.class))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Gives each node its own directory. A node and its replacement can have the same name. */
  private static List<NodeFiles> inDirectories(List<NodeFiles> nodes) {
    var used = new HashSet<String>();
    var placed = new ArrayList<NodeFiles>();
    for (NodeFiles node : nodes) {
      // The name comes from the network, so it must not be able to leave the directory.
      String name = node.node().name().replaceAll("^\\.|^$|[^A-Za-z0-9._-]", "_");
      String unique = name;
      for (int copy = 2; !used.add(unique); copy++) {
        unique = name + "~" + copy;
      }
      String directory = "nodes/" + unique;
      placed.add(
          new NodeFiles(node.node(), node.items().stream().map(it -> it.in(directory)).toList()));
    }
    return placed;
  }

  /** Converts the log events, which the node has already redacted, to one object per line. */
  private static String logLines(String body) throws IOException {
    List<?> events = field(body, "events", List.class);
    return events.stream().map(event -> Json.text(event) + "\n").collect(Collectors.joining());
  }

  private static String threadDump(String body) throws IOException {
    return "Java %s, running for %d s\n\n%s"
        .formatted(
            field(body, "jvm", String.class),
            field(body, "uptime_ms", Number.class).longValue() / 1000,
            field(body, "threads", String.class));
  }

  static <T> T field(String json, String name, Class<T> type) throws IOException {
    Object value = Json.parse(json) instanceof Map<?, ?> fields ? fields.get(name) : null;
    if (value == null || !type.isInstance(value)) {
      throw new IOException("the response lacks the field " + name);
    }
    return type.cast(value);
  }

  static <T> CompletableFuture<T> async(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, Thread::startVirtualThread);
  }
}
