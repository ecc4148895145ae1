package io.quorate.harness.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeJvmOptionsTest {
  private static final Path ROOT = Path.of("..");

  @Test
  void productionOptionsAreThoseThatTheLauncherReads() throws IOException {
    var lines = Files.readAllLines(ROOT.resolve("cli/server.options"));
    assertEquals(
        lines.stream().filter(line -> line.startsWith("-")).toList(),
        NodeJvmOptions.PRODUCTION.options());
  }

  @Test
  void launcherSetsTheProductionEnvironment() throws IOException {
    var script = Files.readString(ROOT.resolve("quorate"));
    NodeJvmOptions.PRODUCTION
        .environment()
        .forEach((name, value) -> assertTrue(script.contains(name + ":-" + value + "}"), name));
  }

  @Test
  void localNodesOmitOnlyTheVectorApi() {
    var omitted = new ArrayList<>(NodeJvmOptions.PRODUCTION.options());
    omitted.removeAll(NodeJvmOptions.LOCAL.options());
    assertEquals(List.of("--add-modules=jdk.incubator.vector"), omitted);
  }

  @Test
  void userOptionsFollowTheProductionOptions() {
    assertEquals(NodeJvmOptions.LOCAL, NodeJvmOptions.selectedBy(Map.of()));

    var environment = Map.of("QUORATE_JVM_OPTS", " -Xmx1g  -Xss1m");
    var expected = new ArrayList<>(NodeJvmOptions.PRODUCTION.options());
    expected.addAll(List.of("-Xmx1g", "-Xss1m"));
    var command = NodeJvmOptions.selectedBy(environment).command(environment, Path.of("lib"));
    assertEquals(expected, command.subList(1, 1 + expected.size()));
  }
}
