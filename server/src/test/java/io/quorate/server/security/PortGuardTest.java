package io.quorate.server.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.config.TlsMode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortGuardTest {
  @Test
  void closesTheOldestUnfinishedHandshakeAtTheLimit(@TempDir Path directory) throws IOException {
    var files = new TlsNodeFiles(directory, "n1", TlsNodeFiles.newCa());
    var guard = new PortGuard("gRPC", files.security(TlsMode.REQUIRE));
    var closed = new ArrayList<Integer>();
    for (int i = 0; i < PortGuard.MAX_HANDSHAKES + 3; i++) {
      int number = i;
      var connection = guard.onAccepted(new InetSocketAddress(i), () -> closed.add(number));
      assertEquals(PortGuard.Action.START_TLS, connection.onData((byte) 0x16, 1));
      if (number == 1) {
        connection.onClosed();
      }
    }
    assertEquals(List.of(0, 2), closed);
  }

  @Test
  void logsEachHostAndReasonOncePerMinute() {
    var lines = new ArrayList<String>();
    var nanos = new AtomicLong();
    var log = new RateLimitedLog(lines::add, nanos::get);
    log.warn("refused", "a:1", "two\nlines");
    log.warn("refused", "a:2", "two\nlines");
    assertEquals(List.of("refused a:1: two lines"), lines);
    nanos.set(Duration.ofMinutes(1).toNanos());
    for (int i = 0; i < 100; i++) {
      log.warn("refused", "host" + i + ":1", "reason");
    }
    assertEquals("refused host0:1: reason (1 earlier messages suppressed)", lines.get(1));
    assertEquals(1 + RateLimitedLog.MAX_MESSAGES, lines.size());
  }
}
