package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LauncherOptionsTest {
  @TempDir Path directory;
  private String file = "";

  @BeforeEach
  void writeFile() throws IOException {
    var yaml =
        """
        node: {name: n1, data_dir: '%s'}
        members: [n1=127.0.0.1:7400]
        memory: {budget: 1GiB}
        """
            .formatted(directory);
    file = Files.writeString(directory.resolve("n1.yaml"), yaml).toString();
  }

  @Test
  void theHeapFollowsTheBudgetFromEverySource() {
    assertEquals(List.of("-Xmx288m"), heap(Map.of(), "--config", file));
    assertEquals(
        List.of("-Xmx544m"), heap(Map.of("QUORATE_MEMORY_BUDGET", "2GiB"), "--config=" + file));
    assertEquals(
        List.of("-Xmx160m"), heap(Map.of(), "--config", file, "--set", "memory.budget=512MiB"));
    assertEquals(
        List.of("-Xmx160m"), heap(Map.of(), "--set=memory.budget=512MiB", "--config", file));
  }

  @Test
  void anExplicitHeapSizeIsRespected() {
    assertEquals(List.of(), heap(Map.of("QUORATE_JVM_OPTS", "-Xmx300m"), "--config", file));
  }

  @Test
  void aBudgetOfZeroLeavesTheOptionsToTheJvm() {
    assertEquals(
        List.of(),
        LauncherOptions.of(
            List.of("server", "--config", file, "--set", "memory.budget=0"), Map.of()));
  }

  @Test
  void invalidArgumentsAreLeftForTheServerToReport() {
    var options = LauncherOptions.of(List.of("server", "--set", "nonsense=1", "--set"), Map.of());
    assertTrue(options.contains("-Dquorate.heapFromBudget=true"), options::toString);
  }

  private static List<String> heap(Map<String, String> environment, String... arguments) {
    return LauncherOptions.of(List.of(arguments), environment).stream()
        .filter(option -> option.startsWith("-Xmx"))
        .toList();
  }
}
