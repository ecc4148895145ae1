package io.quorate.e2e.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.quorate.embedded.Quorate;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class BackupScheduleTest {
  @Test
  void rejectsAPingUrlWithoutAScheme() {
    var builder = Quorate.embedded().set("backup.ping_url", "hc-ping.com/check");
    var failure = assertThrows(RuntimeException.class, () -> builder.start().close());
    assertTrue(String.valueOf(failure.getMessage()).contains("https://"), failure::toString);
  }

  @Test
  void runsScheduledBackupsAndNotifiesTheMonitor(@TempDir Path repository) throws Exception {
    var notified = new CountDownLatch(1);
    var monitor = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    monitor.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(204, -1);
          }
          notified.countDown();
        });
    monitor.start();
    // Create the lock file that an earlier manual backup would have left in the backup repository.
    Files.createFile(repository.resolve("LOCK"));
    try (var node =
        Quorate.embedded()
            .set("backup.repository", repository.toString())
            .set("backup.interval", "1m")
            .set("backup.ping_url", "http://127.0.0.1:" + monitor.getAddress().getPort())
            .start()) {
      assertEquals(true, notified.await(60, TimeUnit.SECONDS));
      var status = node.client().admin().status().backup().orElseThrow();
      assertEquals(
          new BackupFinder(BackupStore.open(repository.toString(), null, ProgressListener.NONE))
              .newest()
              .id(),
          status.latestId().orElseThrow());
      assertTrue(status.age().isPresent());
    } finally {
      monitor.stop(0);
    }
    var backups = BackupStore.open(repository.toString(), null, ProgressListener.NONE);
    backups.verify(new BackupFinder(backups).newest());
  }
}
