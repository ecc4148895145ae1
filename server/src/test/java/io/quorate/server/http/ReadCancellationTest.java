package io.quorate.server.http;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReadReply;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReadCancellationTest {
  @Test
  void aQueryIsCanceledWhenItsClientDisconnects() throws Exception {
    var started = new CompletableFuture<RequestContext>();
    var reply = new CompletableFuture<ReadReply>();
    ReadApi reads =
        (_, context) -> {
          started.complete(context);
          return reply;
        };
    var config = FakeNode.config(0, FakeNode.LOCAL_ACCESS, Duration.ofMinutes(1));
    try (var server = FakeNode.startServer(config, NodeStatus.getDefaultInstance());
        var client = new RawHttpClient(server.port())) {
      server.serve(new KvApi(new FakeKeys(), reads, (_, _) -> new CompletableFuture<>()));
      var socket =
          client.connect(
              "POST /v1/collections/c/query HTTP/1.1\r\nHost: localhost\r\n"
                  + "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}");
      var canceled = started.get(30, TimeUnit.SECONDS).canceled();
      assertFalse(canceled.getAsBoolean());

      socket.close();

      await().until(canceled::getAsBoolean);
      reply.complete(ReadReply.getDefaultInstance());
    }
  }
}
