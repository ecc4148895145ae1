package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.StateTampering;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.NodeStatus;
import io.quorate.proto.internal.v1.LogEntry;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.ratis.log.OfflineLogEditor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the runbook "Entry that no node can apply". As after a bug, every node stores a document
 * that it cannot read back, so an update of that document fails everywhere.
 */
@Timeout(240)
class FailedEntryIT {
  private static final String UPDATE = "update_documents { collection: 'c' ids: 'bad' unset: 'a' }";
  private static final Pattern HALT = Pattern.compile("index (\\d+) could not be applied");

  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void theRunbookKeepsEveryAcknowledgedWrite(@TempDir Path repository) throws Exception {
    var archive = Map.of("backup.repository", repository.toString(), "backup.archive", "true");
    var cluster = startWithUnreadableDocument(Cluster.named("failed-entry"), archive);
    await().until(() -> InProcessCli.run("backup", "verify", repository.toString()).code() == 0);
    var get = TextFormat.parse("get_documents { collection: 'c' ids: 'bad' }", ReadRequest.class);
    for (var node : cluster.nodes()) {
      assertThrows(StatusRuntimeException.class, () -> stub(node).read(get));
    }

    try (var load = BackgroundWriters.start(cluster.client(), 4).paced()) {
      load.awaitAcknowledged(200);
      long index = halt(cluster);
      cluster.nodes().forEach(ClusterNode::kill);

      for (var node : cluster.nodes()) {
        var plan = skip(node, index, "--dry-run").expect(0).out();
        assertTrue(plan.matches("(?s).*(c/bad.*None of these|nothing to skip).*"), plan);
      }
      cluster.nodes().forEach(node -> skip(node, index).expect(0));
      assertTrue(skip(cluster.node(1), index).expect(0).out().contains("nothing to skip"));
      cluster.nodes().forEach(ClusterNode::start);

      cluster.awaitAllServing();
      load.awaitAcknowledged(50);
      load.stop();
      load.verify(cluster);
      await()
          .until(() ->
              InProcessCli.run("backup", "verify", repository.toString(), "--index", "" + index)
                      .code()
                  == 0);
    }
  }

  @Test
  void removesNothingThatAppliesOrMayHaveBeenAcknowledged() throws Exception {
    var cluster = startWithUnreadableDocument(Cluster.named("skip").nodes(1).inProcess(), Map.of());
    var node = cluster.node(1);
    long before = node.direct().put("before", "v", Duration.ofSeconds(10)).getToken().getIndex();
    long index = halt(cluster);
    assertTrue(skip(node, index).expect(5).err().contains("running process"));
    node.terminate();

    assertTrue(skip(node, before).expect(5).err().contains("do not skip"));
    assertTrue(
        InProcessCli.run("recover", "skip", "--config", node.config().toString())
            .expect(5)
            .err()
            .contains("that fails is " + index));

    Path log = node.group().resolve("current");
    OfflineLogEditor.replace(log, index, new byte[] {1});
    assertTrue(skip(node, index).expect(5).err().contains("--accept-loss"));

    String tentative =
        "version: 1 tentative: true commands { operation { put { key: 'tentative' } } }"
            + " commands { operation { %s } }".formatted(UPDATE);
    OfflineLogEditor.replace(log, index, TextFormat.parse(tentative, LogEntry.class).toByteArray());
    assertFalse(skip(node, index).expect(0).out().contains("tentative"));
    cluster.start("n1");
    assertTrue(node.client().kv().get("tentative").kv().isPresent());

    node.terminate();
    StateTampering.changeValue(node.group(), "before");
    assertTrue(skip(node, index).expect(3).err().contains("data is damaged"));
    StateTampering.changeValue(node.group(), "before");
    cluster.start("n1");
  }

  /** The archive is a directory of 1.0.0-rc.2, after 52 resolves within a session had halted it. */
  @Test
  void aNodeThatARequestHaltedUnderRc2ReturnsOnceItsMarkerIsDeleted() throws Exception {
    var cluster =
        clusters.create(Cluster.named("halted").nodes(1).inProcess().allowErrors("node halts"));
    var node = cluster.node(1);
    var archive = Path.of("src/test/resources/halted-under-rc.2.zip").toAbsolutePath();
    Files.createDirectories(node.data());
    shell("%s/bin/jar xf %s".formatted(System.getProperty("java.home"), archive), node.data());
    node.start();
    node.awaitState(NodeStatus.State.HALTED);
    node.terminate();

    shell("grep -rlZ --include=WRONG 'too many levels of nesting' . | xargs -0r rm", node.data());
    cluster.start("n1");

    assertEquals("v", node.client().kv().get("acknowledged").valueString().orElseThrow());
    var changes = TextFormat.parse("list_changes { from: 1 }", ReadRequest.class);
    assertTrue(stub(node).read(changes).getChanges().getChangesCount() > 52);
  }

  private static void shell(String command, Path directory) throws Exception {
    var process = new ProcessBuilder("sh", "-c", command).directory(directory.toFile());
    assertEquals(0, process.inheritIO().start().waitFor(), command);
  }

  /** Starts a cluster, which gets the settings only once it has the document. */
  private Cluster startWithUnreadableDocument(ClusterBuilder builder, Map<String, String> settings)
      throws Exception {
    var cluster = clusters.start(builder.allowErrors("could not be applied"));
    write(cluster.leader(), "create_collection { collection { name: 'c' } }");
    write(
        cluster.leader(),
        "put_documents { collection: 'c' documents { id: 'bad' metadata { fields { name: 'a' } } }"
            + " }");
    cluster.awaitEqualDigests();
    cluster.nodes().forEach(ClusterNode::terminate);
    cluster.nodes().forEach(node -> StateTampering.truncateDocuments(node.group()));
    settings.forEach(cluster::set);
    cluster.nodes().forEach(ClusterNode::start);
    cluster.awaitAllServing();
    return cluster;
  }

  /** Sends the failing write, and returns its index as {@code quorate status} reports it. */
  private static long halt(Cluster cluster) {
    assertThrows(StatusRuntimeException.class, () -> write(cluster.leader(), UPDATE));
    String endpoints =
        cluster.nodes().stream().map(ClusterNode::address).collect(Collectors.joining(","));
    String status =
        await()
            .atMost(Cluster.TIMEOUT)
            .until(
                () -> InProcessCli.run("status", "--endpoints", endpoints).out(),
                text -> text.matches("(?s).*NOT WRITABLE: no majority.*no node can apply.*"));
    return Long.parseLong(HALT.matcher(status).results().findFirst().orElseThrow().group(1));
  }

  private static Result skip(ClusterNode node, long index, String... options) {
    var command = List.of("recover", "skip", "" + index, "--config", node.config().toString());
    return InProcessCli.run(
        Stream.concat(command.stream(), Stream.of(options)).toArray(String[]::new));
  }

  private static void write(ClusterNode node, String operation) throws TextFormat.ParseException {
    var _ =
        stub(node).write(TextFormat.parse("operation { " + operation + " }", WriteRequest.class));
  }

  private static KvGrpc.KvBlockingStub stub(ClusterNode node) {
    return KvGrpc.newBlockingStub(node.direct().channel());
  }
}
