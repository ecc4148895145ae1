package io.quorate.server.cluster.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.config.TlsMode;
import io.quorate.server.node.Node;
import io.quorate.server.security.SecurityLog;
import io.quorate.server.security.TlsNodeFiles;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ProcessProbeTest {
  @ParameterizedTest
  @EnumSource
  void givesTheSameResultsInEveryTlsModeWithoutLoggingARefusal(
      TlsMode mode, @TempDir Path directory) throws Exception {
    var files = new TlsNodeFiles(directory, "n1", TlsNodeFiles.newCa());
    try (var log = new SecurityLog()) {
      try (var node = new Node(files.config(mode))) {
        node.listen();
        SecurityLog.await().until(() -> ProcessProbe.of(files.address()) == ProbeResult.ALIVE);
      }
      SecurityLog.await().until(() -> ProcessProbe.of(files.address()) == ProbeResult.EXITED);
      assertEquals(List.of(), log.containing("refused"));
    }
  }

  @Test
  void reportsAPortThatNeverRespondsAsSilent() throws Exception {
    try (var frozen = new ServerSocket(0)) {
      assertEquals(ProbeResult.UNRESPONSIVE, ProcessProbe.of("127.0.0.1:" + frozen.getLocalPort()));
    }
  }
}
