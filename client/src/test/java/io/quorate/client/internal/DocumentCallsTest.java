package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.EmbedderConfig;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.Quantization;
import io.quorate.proto.v1.Collection;
import org.junit.jupiter.api.Test;

class DocumentCallsTest {
  private static final CollectionOptions VECTORS =
      CollectionOptions.vectors(3, DistanceMetric.COSINE);

  @Test
  void acceptsACollectionWithAdditionalOptions() {
    var found =
        VECTORS
            .withIndexes("lang", "year")
            .withTextFields("title", "body")
            .withCandidates(50)
            .withQuantization(Quantization.OFF)
            .withEmbedder(EmbedderConfig.of("http://models/v1", "small"));
    DocumentCalls.requireOptions(
        "articles", found, VECTORS.withIndexes("year").withTextFields("body", "title"));
  }

  @Test
  void decodesACollectionThatExceedsTheLimitsOfThisClient() {
    var stored = Collection.newBuilder().setName("large").setDocuments(7).setDimension(3);
    assertEquals(VECTORS, DocumentCodec.collection(stored.build()).options());
    assertEquals(
        8192, DocumentCodec.collection(stored.setDimension(8192).build()).options().dimension());
  }

  @Test
  void namesOnlyTheOptionsThatDiffer() {
    assertDifference(
        "dimension 3 instead of 4", CollectionOptions.vectors(4, DistanceMetric.COSINE));
    assertDifference(
        "metric COSINE instead of DOT", CollectionOptions.vectors(3, DistanceMetric.DOT));
    assertDifference(
        "indexes [] instead of [lang], text fields [] instead of [title]",
        VECTORS.withIndexes("lang").withTextFields("title"));
    assertDifference(
        "candidates 0 instead of 50, quantization AUTO instead of OFF",
        VECTORS.withCandidates(50).withQuantization(Quantization.OFF));
    var embedder = EmbedderConfig.of("http://models/v1", "small");
    assertDifference("embedder none instead of " + embedder, VECTORS.withEmbedder(embedder));
  }

  private static void assertDifference(String expected, CollectionOptions requested) {
    var failure =
        assertThrows(
            PreconditionFailedException.class,
            () -> DocumentCalls.requireOptions("articles", VECTORS, requested));
    assertEquals("collection articles exists with " + expected, failure.getMessage());
  }
}
