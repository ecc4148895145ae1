package io.quorate.e2e.clients;

import static io.quorate.harness.local.CertificateDirectory.ADMIN;
import static java.util.stream.Collectors.joining;

import io.quorate.chaos.PythonEnvironment;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.PortAllocator;
import io.quorate.harness.os.Shell;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Installs the Python client and its extras, and runs its pytest suite against one cluster. */
class PythonClientIT {
  private static final Path CLIENT = Path.of("..", "integrations", "python").toAbsolutePath();

  @Test
  void testSuitePasses(@TempDir Path temp) throws Exception {
    var python = PythonEnvironment.CURRENT.python().toString();
    var packages = temp.resolve("lib/python3.11/site-packages");
    Shell.run(
        python,
        "-m",
        "pip",
        "install",
        "--no-index",
        "--no-build-isolation",
        "--prefix=" + temp,
        CLIENT + "[langchain,llama-index]");
    Cluster.named("python-client")
        .inProcess()
        .primary("semi-sync")
        .set("watch.previous_values", "true")
        .tls()
        .run(cluster -> {
          int newNodePort = PortAllocator.block();
          cluster.onClose(startNewNode(temp, newNodePort)::close);
          var files = cluster.security().certificates();
          var token = cluster.client().admin().auth().createToken(ADMIN, "pytest");
          var endpoints =
              cluster.nodes().stream().map(node -> "https://" + node.http()).collect(joining(","));
          TestLog.line(
              "%s",
              Shell.run(
                  "env",
                  "PYTHONPATH=" + packages,
                  "QUORATE_TEST_ENDPOINTS=" + endpoints,
                  "QUORATE_TEST_NEW_NODE=http://127.0.0.1:" + (newNodePort + 2),
                  "QUORATE_TEST_SEED=" + TestSeed.value(),
                  "QUORATE_CACERT=" + files.ca().toAbsolutePath(),
                  "QUORATE_TOKEN_FILE=" + Files.writeString(temp.resolve("token"), token.secret()),
                  "QUORATE_TEST_CERT=" + files.certificate(ADMIN).toAbsolutePath(),
                  "QUORATE_TEST_KEY=" + files.key(ADMIN).toAbsolutePath(),
                  python,
                  "-m",
                  "pytest",
                  "--quiet",
                  "--tb=short",
                  "--durations=5",
                  CLIENT.resolve("tests").toString()));
        });
  }

  @Test
  void connectionsWorkWithTheOldestLibraries() {
    Shell.run(
        "env",
        "PYTHONPATH=" + CLIENT.resolve("src"),
        PythonEnvironment.OLDEST.python().toString(),
        "-m",
        "pytest",
        "--quiet",
        "--tb=short",
        CLIENT.resolve("tests/test_connections.py").toString());
  }

  /** Starts a node that belongs to no cluster, so that its role can still be configured. */
  private static NodeProcess startNewNode(Path directory, int port) throws IOException {
    var settings =
        """
        insecure: true
        node: {name: new, data_dir: %s}
        listen: {base_port: %d}
        disk: {ballast_bytes: 1MiB}
        election: {warm_up: false}
        """
            .formatted(directory.resolve("data"), port);
    var config = Files.writeString(directory.resolve("node.yaml"), settings);
    return new CliRunner(directory)
        .runInShell("./quorate-server --config " + config, directory.resolve("log"));
  }
}
