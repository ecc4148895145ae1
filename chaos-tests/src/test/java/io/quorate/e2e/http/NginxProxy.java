package io.quorate.e2e.http;

import io.quorate.chaos.Await;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.PortAllocator;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * An nginx process that uses deploy/nginx/nginx.conf, with other addresses and paths. The cluster's
 * certificate directory must have a certificate named proxy.
 */
final class NginxProxy implements AutoCloseable {
  static final String HOST = "localhost";

  private final int port = PortAllocator.block();
  private final NodeProcess process;

  /**
   * Starts nginx, and waits until it listens.
   *
   * @param upstreams three nodes, in the order in which they receive the first requests
   * @param edit changes the configuration further, to test a proxy that is set up differently
   */
  NginxProxy(Cluster cluster, List<ClusterNode> upstreams, UnaryOperator<String> edit)
      throws IOException {
    Optional<String> nginx = Shell.tool("nginx");
    Privileged.require(
        "a proxy", nginx.isPresent() ? Optional.empty() : Optional.of("nginx is not installed"));
    Path directory = Files.createDirectories(cluster.directory().resolve("nginx-" + port));
    String config =
        Files.readString(Path.of("..", "deploy", "nginx", "nginx.conf"))
            .replace("/run/", directory + "/")
            .replace("listen 443", "listen 127.0.0.1:" + port)
            .replace("quorate.example.com", HOST)
            .replace("/etc/nginx/quorate", cluster.security().certificates().path().toString())
            .replace("/var/log/nginx", directory.toString());
    for (int i = 0; i < upstreams.size(); i++) {
      config = config.replace("db" + (i + 1) + ".example.com:7402", upstreams.get(i).http());
    }
    Path file = Files.writeString(directory.resolve("nginx.conf"), edit.apply(config));
    process =
        new CliRunner(directory)
            .runInShell(
                "%s -c %s -g 'daemon off; master_process off;'"
                    .formatted(nginx.orElseThrow(), file),
                directory.resolve("log"));
    // nginx writes this file after it has bound its port.
    Await.until(
        "nginx listens",
        Duration.ofSeconds(30),
        () -> Files.exists(directory.resolve("nginx.pid")),
        () -> "see " + directory);
  }

  String url() {
    return "https://" + HOST + ":" + port;
  }

  @Override
  public void close() {
    process.close();
  }
}
