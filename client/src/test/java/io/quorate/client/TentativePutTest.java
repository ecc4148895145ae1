package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.WriteRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TentativePutTest {
  private final FakeCluster cluster = new FakeCluster(3);
  private final QuorateClient client = cluster.client().build();
  private final Kv kv = client.kv();

  @BeforeEach
  void acknowledgeBeforeCommit() {
    cluster.tentative = true;
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  @Test
  void committedConcernUsesTheModeDefaultAndWaitsForCommit() {
    assertEquals(1, kv.withWriteConcern(WriteConcern.parse("committed")).put("a", "1").version());
    assertFalse(cluster.received().anyMatch(WriteRequest::hasConcern));
  }

  @Test
  void tentativePutHasNoVersion() {
    var put = kv.put("a", "1");
    assertTrue(put.tentative());
    assertThrows(IllegalStateException.class, put::version);
    assertThrows(IllegalStateException.class, put::createRevision);
    assertTrue(put.toString().contains("tentative=true"));
  }

  @Test
  void repeatsALostWriteCheckThatFailed() {
    assertTrue(kv.put("a", "1").tentative());
    cluster.elect(cluster.node(2));
    failChecksWith(ErrorCode.INVALID_ARGUMENT);
    assertThrows(QuorateException.class, () -> kv.get("a"));
    assertEquals(
        Outcome.NOT_APPLIED,
        assertThrows(QuorateException.class, () -> kv.put("b", "1")).outcome());
    failChecksWith(ErrorCode.WRITE_LOST);
    assertThrows(WriteLostException.class, () -> kv.get("a"));
    assertFalse(kv.get("b").found());
  }

  @Test
  void aCanceledCallLeavesTheReportOfALossToTheNextOne() {
    // With this executor, dependent actions run on the event loop, between two responses.
    try (var single = new FakeCluster(1);
        var direct = single.client().callbackExecutor(Runnable::run).build()) {
      single.tentative = true;
      assertTrue(direct.kv().put("a", "1").tentative());
      single.elect(single.node(1));
      await().until(() -> direct.topology().term() == 2);
      var respond = new CompletableFuture<Reaction>();
      single.script((node, request) ->
          request.getRead().getOptions().hasToken()
              ? Reaction.error(ErrorCode.WRITE_LOST)
              : respond.join());
      var reads = direct.kv().async();
      var unchecked = reads.withConsistency(Consistency.EVENTUAL).get("a");
      var canceled = reads.get("a");
      var next = reads.get("a");
      var cancellation = unchecked.thenApply(read -> canceled.cancel(true));
      respond.complete(Reaction.SERVE);

      assertTrue(cancellation.join());
      var failure = assertThrows(CompletionException.class, next::join);
      assertInstanceOf(WriteLostException.class, failure.getCause());
    }
  }

  private void failChecksWith(ErrorCode code) {
    cluster.script((node, request) ->
        request.getRead().getOptions().hasToken() ? Reaction.error(code) : Reaction.SERVE);
  }
}
