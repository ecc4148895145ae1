package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(
      strings = {"QUORATE_JVM_OPTS", "JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS"})
  void aHeapSizeIsFoundInEveryVariable(String name) {
    assertEquals(List.of(), heap(Map.of(name, "-Xss1m\n-Xmx300m\n"), "--config", file));
  }

  @ParameterizedTest
  @ValueSource(strings = {"@", "-XX:VMOptionsFile="})
  void aHeapSizeIsFoundInAnOptionsFile(String prefix) throws IOException {
    var options = Files.writeString(directory.resolve("jvm.options"), "-Xss1m\n\"-Xmx300m\"\n");
    assertEquals(List.of(), heap(Map.of("QUORATE_JVM_OPTS", prefix + options), "--config", file));
  }

  @Test
  void commentsAndPropertyValuesDoNotSetTheHeapSize() throws IOException {
    var options =
        Files.writeString(directory.resolve("jvm.options"), "# -Xmx1g\n-Dchild='-ea -Xmx1g'\n");
    assertEquals(
        List.of("-Xmx288m"), heap(Map.of("QUORATE_JVM_OPTS", "@" + options), "--config", file));
  }

  @Test
  void theHeapIsAtLeastTheInitialHeapSize() {
    assertEquals(
        List.of("-Xmx288m"), heap(Map.of("QUORATE_JVM_OPTS", "-Xms64m"), "--config", file));
    assertEquals(
        List.of("-Xmx320m"), heap(Map.of("QUORATE_JVM_OPTS", "-Xms320m"), "--config", file));
    // This heap exceeds the budget, but the server must start in order to report that.
    assertEquals(
        List.of("-Xmx2048m"), heap(Map.of("QUORATE_JVM_OPTS", "-Xms2g"), "--config", file));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-Xms170m", "-XX:InitialHeapSize=170m", "-XX:MinHeapSize=170m"})
  void theOperatorsInitialHeapSizeIsNotOverridden(String option) {
    var options =
        LauncherOptions.of(List.of("--config", file), Map.of("JAVA_TOOL_OPTIONS", option));
    assertLinesMatch(List.of("-Xmx288m (?!.*HeapSize).*"), options.subList(0, 1));
  }

  @Test
  void aBudgetOfZeroLeavesTheOptionsToTheJvm() {
    assertEquals(
        List.of("", directory.toString()),
        LauncherOptions.of(
            List.of("server", "--config", file, "--set", "memory.budget=0"), Map.of()));
  }

  @Test
  void invalidArgumentsAreLeftForTheServerToReport() {
    assertLinesMatch(
        List.of(".* -Dquorate.heapFromBudget=true"),
        LauncherOptions.of(List.of("server", "--set", "nonsense=1", "--set"), Map.of()));
  }

  private static List<String> heap(Map<String, String> environment, String... arguments) {
    return Stream.of(LauncherOptions.of(List.of(arguments), environment).getFirst().split(" ", -1))
        .filter(option -> option.startsWith("-Xmx"))
        .toList();
  }
}
