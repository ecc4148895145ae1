package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.WriteRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TentativePutTest {
  private final FakeCluster cluster = new FakeCluster(3);
  private final QuorateClient client = cluster.client().build();
  private final Kv kv = client.kv();

  @BeforeEach
  void answerEarly() {
    cluster.tentative = true;
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  @Test
  void concernCommittedAsksForTheModeAndTakesNoTentativeAnswer() {
    assertEquals(1, kv.withConcern(WriteConcern.parse("committed")).put("a", "1").version());
    assertFalse(cluster.received().anyMatch(WriteRequest::hasConcern));
  }

  @Test
  void itHasNoVersionToCompareWith() {
    var put = kv.put("a", "1");
    assertTrue(put.tentative());
    assertThrows(IllegalStateException.class, put::version);
    assertThrows(IllegalStateException.class, put::createIndex);
    assertTrue(put.toString().contains("tentative=true"));
  }
}
