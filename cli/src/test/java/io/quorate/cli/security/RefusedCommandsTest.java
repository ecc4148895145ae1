package io.quorate.cli.security;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.ServerNodes;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.ServerNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands that a node prints when it cannot confirm its policy. */
@Timeout(120)
@Tag("integration")
class RefusedCommandsTest {
  private static final Pattern COMMAND = Pattern.compile("`quorate (.* --tls-key \\S+)`");

  private final CloseableStack resources = new CloseableStack();
  @TempDir private Path directory;

  @AfterEach
  void stop() {
    resources.close();
  }

  @Test
  void thePrintedCommandsBackUpRecoverAndPromote() throws Exception {
    var settings = Map.of("disk.ballast_bytes", "0", "election.warm_up", "false", "preset", "ci");
    var file = ClusterFile.of(directory, 2, 0, PortAllocator.block(), settings);
    var cluster = LocalCluster.create(file.withMirrors(1).withTls(), Map.of());
    var nodes = start(cluster);
    var onMirror = " --endpoints " + cluster.node("m1").grpc();
    awaitSuccess("kv put k v");
    awaitSuccess("kv get k" + onMirror);
    await().until(() -> nodes.get(1).status().getVoter());
    nodes.get(1).close();

    runPrintedCommand("backup create " + directory.resolve("backups"));
    expect(ExitCode.OK, "recover plan");
    runPrintedCommand("recover apply --accept-loss");
    awaitSuccess("kv put k w");

    nodes.getFirst().close();
    expect(ExitCode.OK, "mirror promote m1 --dry-run");
    runPrintedCommand("mirror promote m1 --accept-loss");
    expect(ExitCode.OK, "kv get k" + onMirror);
    expect(ExitCode.FAILED, "kv get k --cacert " + file.certificates().ca() + onMirror);
  }

  /** Starts the nodes in this process. Only the members have {@code auth.required}. */
  private List<ServerNode> start(LocalCluster cluster) throws Exception {
    var nodes = new ArrayList<ServerNode>();
    var starts = new ArrayList<Callable<ServerNode>>();
    for (var local : cluster.file().allNodes()) {
      var required = Map.of("auth.required", String.valueOf(cluster.nodes().contains(local)));
      var config = NodeConfig.load(local.config(), Map.of(), required);
      var node = resources.add(ServerNodes.create(config));
      nodes.add(node);
      starts.add(
          () -> {
            node.start();
            return node;
          });
    }
    try (var threads = Executors.newCachedThreadPool()) {
      for (var started : threads.invokeAll(starts)) started.get();
    }
    return nodes;
  }

  private void runPrintedCommand(String line) {
    var refusal = run(line);
    var printed = COMMAND.matcher(refusal.err());
    assertTrue(printed.find(), refusal::toString);
    assertTrue(printed.group(1).startsWith(line), refusal::toString);
    var result = CliResult.of(printed.group(1).split(" ", -1));
    assertEquals(ExitCode.OK, result.code(), result::toString);
  }

  private CliResult run(String line) {
    return CliResult.of((line + " --timeout 20s --data " + directory).split(" ", -1));
  }

  private void expect(int code, String line) {
    var result = run(line);
    assertEquals(code, result.code(), result::toString);
  }

  private void awaitSuccess(String line) {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> run(line), result -> result.code() == ExitCode.OK);
  }
}
