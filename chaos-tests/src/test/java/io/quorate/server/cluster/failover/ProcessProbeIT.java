package io.quorate.server.cluster.failover;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.net.HostResolver;
import io.quorate.server.config.TlsMode;
import java.net.ServerSocket;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ProcessProbeIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @ParameterizedTest
  @EnumSource
  void givesTheSameResultsInEveryTlsModeWithoutLoggingARefusal(TlsMode mode) {
    var builder =
        Cluster.named("probe")
            .inProcess()
            .nodes(1)
            .set("tls.mode", mode.name().toLowerCase(Locale.ROOT));
    var node =
        clusters
            .create(mode.acceptsTls() ? builder.tls().set("auth.required", "false") : builder)
            .node(1);
    node.start();
    await().until(() -> ProcessProbe.of(node.address(), new HostResolver()) == ProbeResult.ALIVE);
    node.awaitStarted();
    node.terminate();
    await().until(() -> ProcessProbe.of(node.address(), new HostResolver()) == ProbeResult.EXITED);
    assertFalse(node.log().contains("refused"), () -> node.log().tail(20));
  }

  @Test
  void reportsAPortThatNeverRespondsAsSilent() throws Exception {
    try (var frozen = new ServerSocket(0)) {
      assertEquals(
          ProbeResult.UNRESPONSIVE,
          ProcessProbe.of("127.0.0.1:" + frozen.getLocalPort(), new HostResolver()));
    }
  }
}
