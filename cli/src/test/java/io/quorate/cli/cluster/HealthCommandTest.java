package io.quorate.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Server;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Main;
import io.quorate.cli.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HealthCommandTest {
  private final HealthStatusManager health = new HealthStatusManager();
  private final Server server =
      NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .addService(health.getHealthService())
          .build();
  private final String endpoint;

  HealthCommandTest() throws IOException {
    endpoint = "localhost:" + server.start().getPort();
  }

  @AfterEach
  void stopServer() {
    server.shutdownNow();
  }

  @Test
  void succeedsOnlyWhileTheNodeIsServing() {
    assertResult(ExitCode.OK, endpoint + " is ready", "--timeout 30s --endpoints " + endpoint);
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.NOT_SERVING);
    assertResult(ExitCode.UNHEALTHY, "not serving", "--timeout 30s --endpoints " + endpoint);
  }

  @Test
  void failsIfAnyEndpointIsUnreachable() {
    assertResult(
        ExitCode.UNHEALTHY,
        "cannot connect",
        "-o json --timeout 30s --endpoints 127.0.0.1:1," + endpoint);
  }

  @Test
  void failsIfTheNodeDoesNotRespond() throws IOException {
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertResult(
          ExitCode.UNHEALTHY,
          "no response within 200 ms",
          "--timeout 200ms --endpoints localhost:" + silent.getLocalPort());
    }
  }

  @Test
  void rejectsAnEndpointWithoutAPort() {
    assertResult(ExitCode.USAGE, "HOST:PORT", "--endpoints n1");
  }

  @Test
  void rejectsAListWithoutEndpoints() {
    assertResult(ExitCode.USAGE, "--endpoints is empty", "--endpoints ,");
  }

  private static void assertResult(int exitCode, String text, String options) {
    var output = new ByteArrayOutputStream();
    var stream = new PrintStream(output, true, UTF_8);
    var terminal = new Terminal(InputStream.nullInputStream(), stream, stream, Map.of(), false);
    var actual = Main.run(terminal, ("node health " + options).split(" ", -1));
    assertTrue(output.toString(UTF_8).contains(text), output.toString(UTF_8));
    assertEquals(exitCode, actual);
  }
}
