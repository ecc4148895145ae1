package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.PortAllocator;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a cluster created by {@code quorate up} whose primary loses its disk while the replica is
 * down.
 */
@Tag(Tier.PRIMARY)
class WipedPrimaryIT {
  @TempDir private Path root;
  private final int port = PortAllocator.blocks(2);

  @RegisterExtension
  final LocalClusterInvariants invariants =
      new LocalClusterInvariants(() -> root.resolve("cluster"));

  @BeforeEach
  void wipeThePrimary() {
    quorate("up", "--mode", "primary-replica", "--nodes", "2", "--base-port", "" + port);
    quorate("kill", "n1");
    quorate("kill", "n2");
    Shell.run("rm", "-r", root.resolve("cluster/n1/data").toString());
  }

  @AfterEach
  void down() {
    quorate("down", "--grace", "1s");
  }

  @Test
  void doesNotBootstrapByDefaultAndStaysHaltedAfterAForcedBootstrap() {
    try (var _ = startAsSupervisor("")) {
      var status = awaitStatus("membership.allow_bootstrap is false");
      assertFalse(status.contains("\"leader\":\"n1\""), status);
    }

    var allowed = "QUORATE_MEMBERSHIP_ALLOW_BOOTSTRAP=true";
    try (var _ = startAsSupervisor(allowed)) {
      awaitStatus("\"running\"");
      quorate("up", "n2");
      awaitStatus("\"halted\"");
    }
    quorate("kill", "n2");
    try (var _ = startAsSupervisor(allowed)) {
      var status = awaitStatus("\"halted\"");
      assertTrue(status.contains("another cluster") && status.contains("HALTED"), status);
    }
  }

  /**
   * Starts n1 the way a process supervisor would. Unlike {@code quorate up}, a supervisor uses the
   * configuration file unchanged.
   */
  private NodeProcess startAsSupervisor(String environment) {
    var line = environment + " ./quorate-server --config cluster/n1/quorate.yaml";
    return new CliRunner(root).runInShell(line.strip(), root.resolve("log"));
  }

  private void quorate(String... arguments) {
    var all = Arrays.copyOf(arguments, arguments.length + 2);
    all[arguments.length] = "--data";
    all[arguments.length + 1] = root.resolve("cluster").toString();
    new CliRunner(root).run(all).expect(0);
  }

  private String awaitStatus(String text) {
    Await.until(
        "the status of n1 contains " + text,
        Cluster.TIMEOUT,
        () -> status().contains(text),
        this::status);
    return status();
  }

  private String status() {
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + (port + 2) + "/status"));
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
    } catch (IOException e) {
      return e.toString();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
