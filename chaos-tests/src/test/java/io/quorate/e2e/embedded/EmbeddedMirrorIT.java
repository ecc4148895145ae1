package io.quorate.e2e.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.DistanceMetric;
import io.quorate.client.ScanOptions;
import io.quorate.embedded.Quorate;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class EmbeddedMirrorIT {
  @Test
  void aMirrorServesScansAndSearchesAndStartsWithoutItsUpstream(@TempDir Path dataDir) {
    var builder = Quorate.embedded().name("m1").dataDir(dataDir);
    try (var member = Quorate.embedded().start()) {
      var collection = member.client().collection("articles");
      collection.create(CollectionOptions.vectors(2, DistanceMetric.COSINE).withTextFields("body"));
      collection.upsert("synced", new float[] {1, 0}, Map.of("body", "copied in a snapshot"));
      try (var mirror = builder.mirrorOf(member.address()).start()) {
        var articles = mirror.client().collection("articles");
        articles.upsert("shipped", new float[] {0, 1}, Map.of("body", "copied from the log"));
        mirror.client().kv().put("key", "value");

        assertEquals("m1", mirror.client().kv().get("key").header().node());
        assertEquals(
            "shipped", articles.search(new float[] {0, 1}, 1).hits().getFirst().document().id());
        assertEquals(2, articles.search("copied", 10).hits().size());
        try (var scan = mirror.client().kv().scan(ScanOptions.prefix("k"))) {
          assertEquals("value", scan.iterator().next().valueString());
        }
        assertEquals(Optional.of(member.name()), mirror.currentLeader());
      }
    }
    try (var mirror = builder.start()) {
      var kv = mirror.client().kv().withConsistency(Consistency.EVENTUAL);
      assertEquals(Optional.of("value"), kv.get("key").valueString());
    }
  }
}
