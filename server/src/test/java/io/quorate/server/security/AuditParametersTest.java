package io.quorate.server.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.v1.AlterCollection;
import org.junit.jupiter.api.Test;

class AuditParametersTest {
  @Test
  void omitsCredentialsInTheUrlOfAnEmbedder() {
    var alter = AlterCollection.newBuilder().setName("c");
    alter.getEmbedderBuilder().setUrl("https://user:password@example.com/v1");
    assertEquals(
        "https://(hidden)", AuditParameters.of(alter.build()).at("/embedder/url").asText());
  }
}
