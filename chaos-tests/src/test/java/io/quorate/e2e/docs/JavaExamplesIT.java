package io.quorate.e2e.docs;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.QuorateClient;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the client examples of the README and the guides, and runs each twice on one node. */
@Timeout(120)
class JavaExamplesIT {
  private static final Pattern BLOCK = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);

  /** These pages show other libraries, whose own tests run their examples. */
  private static final Set<String> OTHER_PAGES =
      Set.of("embedded.md", "integrations.md", "testkit.md");

  /** Examples that never end, or that need certificates, are only compiled. */
  private static final Pattern NOT_RUN =
      Pattern.compile("completion\\(\\)\\.join|for \\(WatchEvent|TlsOptions");

  private static final String HEADER =
      """
      import io.quorate.client.*;
      import io.quorate.client.recipes.*;
      import java.nio.file.Path;
      import java.time.Duration;
      import java.util.*;
      import java.util.concurrent.*;

      public record Examples(QuorateClient client, Kv kv, Path dir) {
        static io.opentelemetry.api.OpenTelemetry openTelemetry =
            io.opentelemetry.api.OpenTelemetry.noop();

        public Examples(QuorateClient client, Path dir) {
          this(client, client.kv(), dir);
        }
      """;

  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void examplesWorkOnTheirSecondRunToo(@TempDir Path dir) throws Exception {
    var examples = examples();
    assertTrue(examples.size() > 25, "found only " + examples.size() + " examples");
    var node = clusters.start(Cluster.named("examples").inProcess().nodes(1)).node("n1");
    try (var loader =
        new URLClassLoader(new URL[] {dir.toUri().toURL()}, getClass().getClassLoader())) {
      compile(examples, node.address(), dir);
      node.client().kv().put("account/a", "100");
      node.client().kv().put("account/b", "100");
      var type = loader.loadClass("Examples");
      var instance =
          type.getConstructor(QuorateClient.class, Path.class).newInstance(node.client(), dir);
      for (int i = 0; i < examples.size(); i++) {
        var method = type.getMethod("example" + i);
        if (!NOT_RUN.matcher(examples.get(i)).find()) {
          assertDoesNotThrow(() -> method.invoke(instance), "first run of\n" + examples.get(i));
          assertDoesNotThrow(() -> method.invoke(instance), "second run of\n" + examples.get(i));
        }
      }
    }
  }

  private static List<String> examples() throws IOException {
    var examples = new ArrayList<String>();
    try (var guides = Files.list(Path.of("../docs/guides"))) {
      for (var page : Stream.concat(Stream.of(Path.of("../README.md")), guides.sorted()).toList()) {
        if (Files.isRegularFile(page) && !OTHER_PAGES.contains(page.getFileName().toString())) {
          BLOCK.matcher(Files.readString(page)).results().forEach(it -> examples.add(it.group(1)));
        }
      }
    }
    return examples;
  }

  private static void compile(List<String> examples, String address, Path dir) throws IOException {
    var methods = new StringBuilder();
    for (int i = 0; i < examples.size(); i++) {
      var code =
          examples.get(i).replaceAll("[\\w.]+:74\\d0", address).replace("Path.of(", "dir.resolve(");
      var close = code.matches("(?s)(var|QuorateClient) client =.*") ? "client.close();" : "";
      methods.append(
          "public void example%d() throws Exception {%n%s%s}%n".formatted(i, code, close));
    }
    var source = Files.writeString(dir.resolve("Examples.java"), HEADER + methods + "}");
    var classPath = System.getProperty("java.class.path");
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, "-proc:none", "-cp", classPath, source.toString()),
        "the examples do not compile");
  }
}
