package io.quorate.harness.local;

import io.quorate.json.Json;
import io.quorate.server.config.IntendedRole;
import java.nio.file.Path;
import java.util.List;

/**
 * One node of a local cluster: where it listens and what belongs to it. Its three ports follow
 * {@code basePort}.
 *
 * @param name {@code n1}, {@code n2}, …
 * @param intended what it is to be; voters begin the cluster, the others join it
 * @param folder holds its configuration, data and log
 * @param pid of its process when it was last started; 0 = it was stopped
 * @param startedMs when that process started, wall clock; tells a reused id apart where there is no
 *     /proc
 */
public record LocalNode(
    String name, IntendedRole intended, int basePort, Path folder, long pid, long startedMs) {
  static final String HOST = "127.0.0.1";

  /** gRPC, Raft, HTTP. */
  private static final int PORTS = 3;

  /** Whether it has no vote once it has joined. */
  public boolean learner() {
    return intended == IntendedRole.LEARNER;
  }

  public String grpc() {
    return HOST + ":" + basePort;
  }

  String raft() {
    return HOST + ":" + (basePort + 1);
  }

  public String http() {
    return HOST + ":" + (basePort + 2);
  }

  public List<Integer> ports() {
    return java.util.stream.IntStream.range(basePort, basePort + PORTS).boxed().toList();
  }

  public Path config() {
    return folder.resolve("quorate.yaml");
  }

  public Path data() {
    return folder.resolve("data");
  }

  /** Whether it has been in a cluster. */
  boolean hasData() {
    var groups = data().resolve("groups").toFile().list();
    return groups != null && groups.length > 0;
  }

  public Path log() {
    return folder.resolve("node.log");
  }

  public LocalNode running(long newPid, long newStartedMs) {
    return new LocalNode(name, intended, basePort, folder, newPid, newStartedMs);
  }

  public LocalNode stopped() {
    return running(0, 0);
  }

  public Json.Fields toJson() {
    return Json.fields()
        .add("id", name)
        .add("pid", pid == 0 ? null : pid)
        .add("grpc", grpc())
        .add("raft", raft())
        .add("http", http())
        .add("data_dir", data().toString())
        .add("log", log().toString())
        .add("config", config().toString())
        .add("learner", learner())
        .add("witness", intended == IntendedRole.WITNESS)
        .add("started_ms", startedMs == 0 ? null : startedMs);
  }
}
