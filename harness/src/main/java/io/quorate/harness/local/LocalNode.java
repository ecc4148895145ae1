package io.quorate.harness.local;

import io.quorate.json.Json;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.storage.datadir.MirrorPromotionFile;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes the addresses, files and process of one node in a local cluster. The node uses three
 * consecutive ports starting at {@code basePort}.
 *
 * @param name the node name, such as {@code n1}
 * @param intended the intended role; voters bootstrap the cluster, and other nodes join it; null
 *     for a mirror, which is not a member
 * @param directory the directory that holds the node's configuration, data and log
 * @param pid the ID of the most recently started process, or 0 if the node was stopped
 * @param startedMs the wall-clock start time of that process, used to detect PID reuse on systems
 *     without {@code /proc}
 */
public record LocalNode(
    String name,
    @Nullable IntendedRole intended,
    int basePort,
    Path directory,
    long pid,
    long startedMs) {
  static final String HOST = "127.0.0.1";

  /** The number of ports per node: gRPC, Raft and HTTP. */
  private static final int PORTS = 3;

  /** Returns whether the node was a mirror and has been promoted to a separate cluster. */
  public boolean promoted() {
    return mirror() && MirrorPromotionFile.existsIn(data());
  }

  /** Returns whether the node joins as a non-voting member. */
  public boolean learner() {
    return intended == IntendedRole.LEARNER;
  }

  /** Returns whether the node is a mirror rather than a member. */
  public boolean mirror() {
    return intended == null;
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

  NodeDirectory files() {
    return new NodeDirectory(directory);
  }

  public Path config() {
    return files().config();
  }

  public Path data() {
    return files().data();
  }

  /** Returns whether the node's data directory contains data from a cluster. */
  boolean hasData() {
    var groups = data().resolve("groups").toFile().list();
    return groups != null && groups.length > 0;
  }

  public Path log() {
    return files().log();
  }

  /** Returns an optional directory of jars that come first on the node's class path. */
  public Path libraries() {
    return directory.resolve("lib");
  }

  public LocalNode running(long newPid, long newStartedMs) {
    return new LocalNode(name, intended, basePort, directory, newPid, newStartedMs);
  }

  public LocalNode stopped() {
    return running(0, 0);
  }

  public Json.Fields toJson() {
    return Json.fields()
        .add("id", name)
        .add("pid", pid == 0 ? null : pid)
        .add("grpc", grpc())
        .add("raft", mirror() && !promoted() ? null : raft())
        .add("http", http())
        .add("data_dir", data().toString())
        .add("log", log().toString())
        .add("config", config().toString())
        .add("learner", learner())
        .add("witness", intended == IntendedRole.WITNESS)
        .add("promoted", promoted())
        .add("started_ms", startedMs == 0 ? null : startedMs);
  }
}
