package io.quorate.e2e.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.e2e.TestBackups;
import io.quorate.server.config.ConfigException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class BackupScheduleIT {
  @RegisterExtension final Clusters clusters = new Clusters();
  private final ClusterBuilder builder = Cluster.named("backup-schedule").inProcess().nodes(1);

  @Test
  void rejectsAPingUrlWithoutAScheme() {
    var node = clusters.create(builder.set("backup.ping_url", "hc-ping.com/check")).node("n1");
    var failure = assertThrows(ConfigException.class, node::start);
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
    builder
        .set("backup.repository", repository.toString())
        .set("backup.interval", "1m")
        .set("backup.ping_url", "http://127.0.0.1:" + monitor.getAddress().getPort());
    var cluster = clusters.start(builder);
    cluster.onClose(() -> monitor.stop(0));

    assertTrue(notified.await(60, TimeUnit.SECONDS));
    var status = cluster.client().admin().status().backup().orElseThrow();
    assertEquals(TestBackups.newest(repository).id(), status.latestId().orElseThrow());
    assertTrue(status.age().isPresent());
    cluster.stop("n1");
    TestBackups.open(repository).verify(TestBackups.newest(repository));
  }
}
