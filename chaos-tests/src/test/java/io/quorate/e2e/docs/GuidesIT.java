package io.quorate.e2e.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.Tier;
import io.quorate.harness.local.AotCache;
import io.quorate.harness.local.NodeJvmOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the scripts in {@code examples/guides}. Each script follows another product's replication
 * guide step by step, using Quorate instead of that product.
 *
 * <p>The nodes use the JVM options and the AOT cache of {@code quorate up}, because a start without
 * the cache takes three times as long. The JVM rejects that cache if {@code server.options} enables
 * the Vector API, so the scripts run in a copy of the source tree in which that file is empty.
 */
@Tag(Tier.SERIAL)
class GuidesIT {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final List<String> LINKED =
      List.of(
          "pom.xml", "deploy", "examples", "integrations", "cli/commands.options", "cli/target");

  @TempDir static Path tree;

  @BeforeAll
  static void createTree() throws IOException {
    Files.createFile(Files.createDirectory(tree.resolve("cli")).resolve("server.options"));
    for (var name : LINKED) Files.createSymbolicLink(tree.resolve(name), ROOT.resolve(name));
    // The launchers would follow a link back to the real tree.
    for (var name : List.of("quorate", "quorate-server")) {
      Files.copy(ROOT.resolve(name), tree.resolve(name));
    }
  }

  /** JUnit warns about links that lead out of a temporary directory. */
  @AfterAll
  static void deleteLinks() throws IOException {
    for (var name : LINKED) Files.delete(tree.resolve(name));
  }

  @ParameterizedTest
  @ValueSource(strings = {"nexus", "synap", "vectorizer", "needle"})
  void guideScriptSucceeds(String guide) throws Exception {
    var script = tree.resolve("examples/guides/" + guide + ".sh");
    var errors = tree.resolve(guide + ".err");
    var process =
        new ProcessBuilder("bash", script.toString()).inheritIO().redirectError(errors.toFile());
    process.environment().put("JAVA_HOME", System.getProperty("java.home"));
    process.environment().put("QUORATE_JVM_OPTS", localNodeOptions());
    assertEquals(0, process.start().waitFor(), Files.readString(errors));
  }

  private static String localNodeOptions() {
    var options = new ArrayList<>(NodeJvmOptions.LOCAL.options());
    var cache = tree.resolve("cli/target/quorate.aot");
    if (AotCache.isUsable(cache)) options.add("-XX:AOTCache=" + cache);
    return String.join(" ", options);
  }
}
