package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.cli.ExitCode;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code quorate restart} on a cluster that {@code quorate up} started. */
class RestartCommandIT {
  @TempDir private Path directory;

  @AfterEach
  void down() {
    new CliRunner(directory).run("down", "--grace=1ms");
  }

  @Test
  void restartsTheLeaderLastAndStopsAtAFailure() throws Exception {
    var variables = Map.of("QUORATE_NODE_REGION", "east", "QUORATE_DISK_BALLAST_BYTES", "1MiB");
    new CliRunner(directory, variables)
        .run("up", "--set=preset=ci", "--base-port=" + PortAllocator.blocks(3), "--timeout=90s")
        .expect(ExitCode.OK);
    var quorate = new CliRunner(directory);
    var changed = quorate.run("up", "--set=limits.value_bytes=1KiB").expect(ExitCode.OK);
    assertTrue(
        changed.out().contains("n1, n2, n3 must be restarted to apply limits.value_bytes; run"),
        changed::toString);
    try (var client = cluster().clientBuilder().timeout(Cluster.TIMEOUT).build()) {
      // Neither order of the names puts n2 last.
      var _ = client.admin().transferLeadership("n2", Cluster.TIMEOUT);
      var before = client.admin().status();

      var result = quorate.run("restart", "-o=json").expect(ExitCode.OK);

      assertEquals(List.of("n3", "n1", "n2"), result.json().findValuesAsText("node"));
      var after = client.admin().status();
      assertTrue(after.health().healthy(), after::toString);
      assertEquals(
          List.of(),
          after.health().warnings().stream().filter(it -> it.contains("limits.")).toList());
      assertNotEquals(before.leader(), after.leader());
      assertEquals(before.term() + 1, after.term());
      after.nodes().forEach(node -> assertEquals(Optional.of("east"), node.region()));
    }

    var others = List.of(cluster().node("n1"), cluster().node("n3"));
    Files.writeString(cluster().node("n2").config(), "unknown_setting: 1\n");
    var failed = quorate.run("restart", "n2").expect(ExitCode.UNKNOWN);
    assertTrue(failed.err().contains("n2 is stopped; start it with"), failed::toString);

    var refused = quorate.run("restart").expect(ExitCode.REFUSED);
    assertTrue(refused.err().contains("would leave no majority"), refused::toString);
    assertTrue(refused.err().contains("n2 is stopped; start it with"), refused::toString);
    assertEquals(others, List.of(cluster().node("n1"), cluster().node("n3")));
  }

  private LocalCluster cluster() throws IOException {
    return LocalCluster.open(directory.resolve(".quorate"), Map.of());
  }
}
