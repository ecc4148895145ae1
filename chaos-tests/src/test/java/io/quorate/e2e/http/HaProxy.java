package io.quorate.e2e.http;

import io.quorate.chaos.Privileged;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.PortAllocator;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** An HAProxy process that uses deploy/haproxy/haproxy.cfg, with other addresses and paths. */
final class HaProxy implements AutoCloseable {
  private final int port = PortAllocator.block();
  private final Path log;
  private final NodeProcess process;

  /** Starts HAProxy for a cluster of three nodes with TLS, without waiting until it listens. */
  HaProxy(Cluster cluster) throws IOException {
    Optional<String> haproxy = Shell.tool("haproxy");
    Privileged.require(
        "a proxy",
        haproxy.isPresent() ? Optional.empty() : Optional.of("haproxy is not installed"));
    Path directory = Files.createDirectories(cluster.directory().resolve("haproxy-" + port));
    String config =
        Files.readString(Path.of("..", "deploy", "haproxy", "haproxy.cfg"))
            .replace("user haproxy", "maxconn 100")
            .replace("group haproxy", "")
            .replace(":5000", "127.0.0.1:" + port)
            .replace(":5001", "127.0.0.1:" + (port + 1))
            .replace("quorate.example.com", NginxProxy.HOST)
            .replace("/etc/haproxy/quorate", cluster.security().certificates().path().toString());
    for (int i = 1; i <= 3; i++) {
      config = config.replace("db" + i + ".example.com:7402", cluster.node(i).http());
    }
    Path file = Files.writeString(directory.resolve("haproxy.cfg"), config);
    log = directory.resolve("log");
    process = new CliRunner(directory).runInShell(haproxy.orElseThrow() + " -db -f " + file, log);
  }

  String log() throws IOException {
    return Files.readString(log);
  }

  String leaderUrl() {
    return "https://" + NginxProxy.HOST + ":" + port;
  }

  String replicasUrl() {
    return "https://" + NginxProxy.HOST + ":" + (port + 1);
  }

  @Override
  public void close() {
    process.close();
  }
}
