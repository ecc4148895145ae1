package io.quorate.e2e.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Kv;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.tls.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the examples in docs/guides/embedded.md and checks that the page matches this source line by
 * line.
 */
@Timeout(120)
class DocumentedExamplesIT {
  private static final Path PAGE = Path.of("../docs/guides/embedded.md");
  private static final Path SOURCE_FILE =
      Path.of("src/test/java/io/quorate/e2e/embedded/DocumentedExamplesIT.java");

  @Test
  void singleNode() {
    try (EmbeddedNode node = Quorate.embedded().start()) {
      Kv kv = node.client().kv();
      kv.put("user:1", "Ada");
      assertEquals("Ada", kv.get("user:1").valueString().orElseThrow());
    }
  }

  @Test
  void primaryWithOneReplica() {
    try (EmbeddedNode primary = Quorate.embedded().primary().start();
        EmbeddedNode replica = Quorate.embedded().replicaOf(primary.address()).start()) {
      primary.client().kv().put("user:1", "Ada");
      System.out.println(replica.name() + " follows " + replica.currentLeader().orElseThrow());
    }
  }

  @Test
  void threeVoters() {
    try (EmbeddedNode first = Quorate.embedded().name("n1").start();
        EmbeddedNode second = Quorate.embedded().name("n2").join(first.address()).start();
        EmbeddedNode third = Quorate.embedded().name("n3").join(first.address()).start()) {
      second.client().kv().put("user:1", "Ada");
      assertEquals("Ada", third.client().kv().get("user:1").valueString().orElseThrow());
    }
  }

  @Test
  void persistentVotersStartAgain(@TempDir Path dir) {
    persistentVoters(dir);
    persistentVoters(dir);
  }

  private static void persistentVoters(Path dir) {
    String[] members = {"n1=127.0.0.1:7500", "n2=127.0.0.1:7510", "n3=127.0.0.1:7520"};
    List<CompletableFuture<EmbeddedNode>> nodes = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      var builder = Quorate.embedded().dataDir(dir.resolve("n" + (i + 1))).members(members);
      builder.listen("127.0.0.1", 7500 + 10 * i);
      nodes.add(CompletableFuture.supplyAsync(builder::start, Thread::startVirtualThread));
    }
    nodes.getFirst().join().client().kv().put("user:1", "Ada");
    nodes.forEach(node -> node.join().close());
  }

  @Test
  void secured(@TempDir Path dir) throws IOException {
    Path cert = dir.resolve("n1.pem");
    Path key = dir.resolve("n1-key.pem");
    Path ca = dir.resolve("ca.pem");
    Instant expires = Instant.now().plusSeconds(3600);
    var authority = CertificateAuthority.create("test", expires);
    authority.root().write(ca, dir.resolve("ca-key.pem"));
    authority.issueNode("n1", List.of("127.0.0.1"), expires).write(cert, key);

    EmbeddedNodeBuilder builder = Quorate.embedded().name("n1").tls(cert, key, ca).requireAuth();
    try (EmbeddedNode node = builder.start()) {
      node.client().admin().auth().createUser("shop", List.of());
    }
  }

  @Test
  void documentedExamplesMatchThisSource() throws IOException {
    var source = Files.readString(SOURCE_FILE).lines().map(String::strip).toList();
    var examples =
        Pattern.compile("```java\n(.*?)```", Pattern.DOTALL)
            .matcher(Files.readString(PAGE))
            .results()
            .map(example -> example.group(1).lines().map(String::strip).toList())
            .toList();
    assertFalse(examples.isEmpty());
    for (var example : examples) {
      assertTrue(
          Collections.indexOfSubList(source, example) >= 0,
          "documented example is missing from this test: " + example);
    }
  }
}
