package io.quorate.harness.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.harness.HarnessException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterFileTest {
  @TempDir private Path folder;

  @Test
  void theClusterFileHasItsPromisedFields() throws Exception {
    var file = ClusterFile.of(folder, 3, 0, 7400, Map.of());
    file.with(file.nodes().get(1).running(4711, 99)).save();
    var root = new ObjectMapper().readTree(Files.readString(folder.resolve("cluster.json")));
    assertEquals("n2", root.requiredAt("/nodes/1/id").asText());
    assertEquals(4711L, root.requiredAt("/nodes/1/pid").longValue());
    assertEquals("127.0.0.1:7410", root.requiredAt("/nodes/1/grpc").asText());
    assertEquals("127.0.0.1:7411", root.requiredAt("/nodes/1/raft").asText());
    assertEquals("127.0.0.1:7412", root.requiredAt("/nodes/1/http").asText());
    assertEquals(
        folder.resolve("n2/data").toString(), root.requiredAt("/nodes/1/data_dir").asText());
    assertEquals(
        folder.resolve("n2/node.log").toString(), root.requiredAt("/nodes/1/log").asText());
  }

  @Test
  void theClusterFileIsReadBack() throws Exception {
    var file = ClusterFile.of(folder, 3, 2, 9000, Map.of("preset", "wan"));
    var running = file.with(file.nodes().get(4).running(4711, 99));
    running.save();
    assertEquals(running, ClusterFile.load(folder).orElseThrow());
  }

  @Test
  void aDamagedClusterFileIsNamed() throws Exception {
    for (var text : List.of("", "{", "[]", "{\"nodes\":[]}", "{\"nodes\":[{\"id\":\"n1\"}]}")) {
      Files.writeString(folder.resolve("cluster.json"), text);
      var failure = assertThrows(HarnessException.class, () -> ClusterFile.load(folder), text);
      assertTrue(failure.getMessage().contains("cluster.json"), failure.getMessage());
    }
  }

  @Test
  void theConfigurationSaysWhatTheShapeAsksFor() {
    var file = ClusterFile.of(Path.of("/tmp/a b"), 2, 1, 7400, Map.of());
    assertEquals(
        """
        # Written by `quorate up`, again with each `up --set`.
        cluster: "quorate"
        node:
          name: "n3"
          data_dir: "/tmp/a b/n3/data"
          intended: "learner"
        listen:
          host: "127.0.0.1"
          base_port: 7420
        advertise_host: "127.0.0.1"
        members: "n1=127.0.0.1:7400,n2=127.0.0.1:7410"
        preset: "lan"
        insecure: false
        """,
        NodeConfigFile.text(file, file.nodes().get(2)));
  }

  @Test
  void settingsGoToTheirPlace() {
    var settings =
        Map.of(
            "preset", "wan", "log.keep", "2h", "listen.host", "0.0.0.0", "log.max_bytes", "1024");
    var file = ClusterFile.of(folder, 1, 0, 7400, settings);
    var text = NodeConfigFile.text(file, file.nodes().getFirst());
    assertTrue(text.contains("\npreset: \"wan\"\n"), text);
    assertTrue(text.contains("\n  host: \"0.0.0.0\"\n  base_port: 7400\n"), text);
    assertTrue(text.contains("\nlog:\n  keep: \"2h\"\n  max_bytes: 1024\n"), text);
  }

  @Test
  void aClusterThatIsDownMayMove() {
    var settings = Map.of("preset", "wan");
    assertEquals(
        ClusterFile.of(folder, 3, 1, 7500, settings),
        ClusterFile.of(folder, 3, 1, 7400, settings).at(7500));
  }
}
