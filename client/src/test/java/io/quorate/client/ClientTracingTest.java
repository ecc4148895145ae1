package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.context.Context;
import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.TraceContext;
import io.quorate.proto.v1.WriteRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClientTracingTest {
  private final FakeCluster cluster = new FakeCluster(1);
  private final RecordedSpans spans = new RecordedSpans();
  private final QuorateClient client =
      cluster.client().openTelemetry(spans).timeout(Duration.ofSeconds(30)).build();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private List<WriteRequest> puts() {
    return cluster.node(1).received().stream()
        .map(request -> request.getWrite())
        .filter(write -> write.getOperation().hasPut())
        .toList();
  }

  private void scriptPuts(Reaction... reactions) {
    var remaining = new ConcurrentLinkedQueue<>(List.of(reactions));
    cluster.script((node, request) ->
        request.getWrite().getOperation().hasPut() && !remaining.isEmpty()
            ? remaining.remove()
            : Reaction.SERVE);
  }

  @Test
  void retriesAreEventsOfOneSpanAndCarryItsContext() {
    scriptPuts(Reaction.error(ErrorCode.UNAVAILABLE), Reaction.APPLY_AND_CLOSE);
    client.kv().put("a", "1");

    assertEquals(1, spans.all().size(), "opening the session has no span");
    var span = spans.all().get(0);
    assertEquals(
        List.of("attempt", "attempt failed UNAVAILABLE", "attempt", "connection lost", "attempt"),
        span.events.stream().filter(event -> !event.equals("attempt overdue")).toList());
    assertEquals(3L, span.attributes.get("quorate.attempts"));
    assertEquals("applied", span.attributes.get("quorate.outcome"));
    assertEquals("127.0.0.1", span.attributes.get("server.address"));
    var context =
        TraceContext.newBuilder()
            .setTraceparent("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")
            .setTracestate("vendor=1")
            .build();
    assertEquals(
        List.of(context, context, context), puts().stream().map(WriteRequest::getTrace).toList());
  }

  @Test
  void aWriteWithoutAResponseHasAnUnknownOutcome() {
    client.kv().put("a", "1");
    cluster.script((node, request) -> Reaction.APPLY_SILENTLY);
    var impatient = client.kv().withTimeout(Duration.ofMillis(500));
    assertThrows(QuorateTimeoutException.class, () -> impatient.put("a", "2"));

    var attributes = spans.all().get(1).attributes;
    assertEquals("unknown", attributes.get("quorate.outcome"));
    assertEquals("TIMEOUT", attributes.get("error.type"));
  }

  @Test
  void aFaultySpanProcessorDoesNotFailTheCall() {
    spans.failOnEnd = true;
    assertEquals(1, client.kv().put("a", "1").version());
  }

  @Test
  void noContextIsSentByDefault() {
    try (var untraced = cluster.client().timeout(Duration.ofSeconds(30)).build()) {
      var traced = Context.root().with(Span.wrap(RecordedSpans.CONTEXT));
      traced.wrap((Runnable) () -> untraced.kv().put("a", "1")).run();
    }
    assertFalse(puts().get(0).hasTrace());
  }
}
