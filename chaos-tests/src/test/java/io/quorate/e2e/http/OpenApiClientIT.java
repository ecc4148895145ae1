package io.quorate.e2e.http;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.harness.os.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Generates a Python client from a node's OpenAPI description with OpenAPI Generator, and calls
 * every operation except the event streams with it. The generated models validate each request and
 * response. {@code lab/install-tools} installs the generator and Python.
 */
class OpenApiClientIT {
  private static final Path TOOLS = Path.of("target", "openapi-client").toAbsolutePath();
  private static final Path GENERATOR = TOOLS.resolve("openapi-generator-cli.jar");
  private static final Path SCRIPT =
      Path.of("src", "test", "python", "call_every_operation.py").toAbsolutePath();

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir Path directory;

  @Test
  void aGeneratedClientCanCallEveryOperationExceptEventStreams() {
    Privileged.require(
        "a generated OpenAPI client",
        Files.exists(GENERATOR)
            ? Optional.empty()
            : Optional.of("OpenAPI Generator is not installed"));
    var cluster =
        clusters.create(
            Cluster.named("openapi-client").inProcess().primary("async").mirror("m1", "n1"));
    // Only a standalone server can return its log.
    cluster.node(1).startAsProcess("membership.bootstrap_delay=0s");
    cluster.node(1).awaitReady();
    cluster.start("n2", "n3", "m1");
    cluster.awaitWritable(Cluster.TIMEOUT);
    cluster.awaitAllServing();
    String http = "http://" + cluster.node(1).http();
    Shell.run(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-Xms256m",
        "-jar",
        GENERATOR.toString(),
        "generate",
        "--generator-name=python",
        "--input-spec=" + http + "/openapi.json",
        "--output=" + directory,
        "--global-property=apis,models,supportingFiles,apiDocs=false,modelDocs=false,apiTests=false,modelTests=false");
    cluster.awaitMirrorsServing();
    String repository = directory.resolve("backups").toString();
    String endpoint = "--endpoints=" + cluster.node(1).address();
    String backup =
        InProcessCli.run("backup", "create", repository, endpoint, "-o=json").expect(0).out();
    TestLog.line(
        "%s",
        Shell.run(
            TOOLS.resolve("bin/python").toString(),
            SCRIPT.toString(),
            directory.toString(),
            http,
            repository,
            backup));
    // The script ends by removing this node from the cluster.
    cluster.node(3).kill();
  }
}
