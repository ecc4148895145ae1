package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.grpc.Channel;
import io.opentelemetry.api.OpenTelemetry;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A smoke test that the build also runs against the oldest supported versions of gRPC, protobuf and
 * OpenTelemetry (see pom.xml).
 */
@Tag("integration") // slow
class OldestLibrariesTest {
  @Test
  void putsAndScans() {
    assertVersion(Message.class, System.getProperty("quorate.oldest.protobuf"));
    assertVersion(Channel.class, System.getProperty("quorate.oldest.grpc"));
    assertVersion(OpenTelemetry.class, System.getProperty("quorate.oldest.opentelemetry"));
    var spans = new RecordedSpans();
    try (var cluster = new FakeCluster(1);
        var client =
            cluster.client().openTelemetry(spans).timeout(Duration.ofSeconds(30)).build()) {
      assertEquals(1, client.kv().put("a", "1").version());
      assertEquals("applied", spans.all().get(0).attributes.get("quorate.outcome"));
      try (var cursor = client.kv().scan(ScanOptions.all())) {
        assertEquals(1, cursor.stream().count());
      }
      assertTrue(client.admin().status().writable());
    }
  }

  private static void assertVersion(Class<?> type, String version) {
    if (version != null) {
      var jar = type.getProtectionDomain().getCodeSource().getLocation().toString();
      assertTrue(jar.contains(version), jar);
    }
  }
}
