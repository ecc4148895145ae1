package io.quorate.server.http;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.admission.Admission;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.WriteApi;
import io.quorate.server.http.route.KvRequestExecutor;
import io.quorate.server.security.TransportSecurity;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.LocalConnector;
import org.eclipse.jetty.server.Server;

/**
 * Runs the code of an HTTP put, which a follower may first need during a failover. The requests use
 * no port, and their writes are discarded.
 */
final class HttpWarmup {
  /** With this many real requests in flight, the warm-up would only compete with them. */
  static final int BUSY_REQUESTS = 8;

  /** C1 compiles a method after 200 calls, or after several times as many while it is busy. */
  private static final int PUTS = 750;

  /** Leaves CPU time for replication and the compiler after each connection. */
  private static final Duration PAUSE = Duration.ofMillis(20);

  /** Pipelining saves a handover between threads for each put. */
  private static final int PUTS_PER_CONNECTION = 15;

  private static final String BODY = "{\"value\": \"" + "v".repeat(256) + "\"}";
  private static final String PUT =
      "PUT /v1/keys/key HTTP/1.1\r\n"
          + "Host: localhost\r\n"
          + "Content-Type: application/json\r\n"
          + "Content-Length: "
          + BODY.length()
          + "\r\n\r\n"
          + BODY;
  private static final String LAST_PUT = PUT.replace("Host:", "Connection: close\r\nHost:");

  private HttpWarmup() {}

  /** Blocks until all puts have been sent, or {@code canceled} returns true. */
  static void run(
      HttpConfig real,
      BiFunction<HttpConfig, KvRequestExecutor, Handler> newHandler,
      BooleanSupplier canceled)
      throws Exception {
    var config =
        new HttpConfig(
            real.host(),
            0,
            TransportSecurity.DISABLED,
            Admission.unrestricted(),
            new HttpGuard(true, false, List.of()),
            real.clientTimeout(),
            PUT.length(),
            real.connections(),
            "",
            0,
            false,
            List.of());
    KvApi api =
        new KvApi(
            discardingWrites(),
            (_, _) -> new CompletableFuture<>(),
            (_, _) -> new CompletableFuture<>());
    var server = new Server(JettyListener.createThreadPool());
    var connector = new LocalConnector(server);
    server.addConnector(connector);
    server.setHandler(newHandler.apply(config, new KvRequestExecutor(() -> api, () -> true)));
    try {
      server.start();
      for (int sent = 0; sent < PUTS && !canceled.getAsBoolean(); sent += PUTS_PER_CONNECTION) {
        var client = connector.executeRequest(PUT.repeat(PUTS_PER_CONNECTION - 1) + LAST_PUT);
        client.waitUntilClosed();
        String responses = client.takeOutputString();
        if (responses.split("HTTP/1.1 200", -1).length != PUTS_PER_CONNECTION + 1) {
          throw new IllegalStateException("an HTTP put failed: " + responses);
        }
        Thread.sleep(PAUSE);
      }
    } finally {
      server.stop();
    }
  }

  private static WriteApi discardingWrites() {
    var reply = WriteReply.newBuilder();
    reply.getResultBuilder().getPutBuilder().setVersion(1);
    reply.getTokenBuilder().setGroup(ByteString.copyFrom(new byte[16])).setIndex(1);
    WriteReply built = reply.build();
    return (_, _, executor) -> List.of(CompletableFuture.supplyAsync(() -> built, executor));
  }
}
