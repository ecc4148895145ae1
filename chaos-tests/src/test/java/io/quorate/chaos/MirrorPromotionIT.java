package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.os.PortAllocator;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the disaster recovery guide on a local cluster with TLS, and kills the mirror twice. */
@Tag(Tier.PRIMARY)
class MirrorPromotionIT {
  private static final String PROMOTE = "mirror promote m1 --accept-loss -o json";

  @TempDir private Path directory;

  private CliRunner.Result quorate(String line) {
    return new CliRunner(directory).run(line.split(" ", -1));
  }

  private Process start(String line) throws Exception {
    File log = Files.createTempFile(directory, "output", ".log").toFile();
    return new CliRunner(directory).start(log, log, line.split(" ", -1));
  }

  @AfterEach
  void stop() {
    quorate("down --grace 1s");
  }

  @Test
  void aPromotionSurvivesKillsAndTheLostNodeRejoins() throws Exception {
    quorate("up --nodes 1 --mirrors 1 --tls --base-port " + PortAllocator.blocks(2)).expect(0);
    var cluster = LocalCluster.open(directory.resolve(".quorate"), Map.of());
    var mirror = cluster.node("m1").grpc();
    quorate("kv put k old").expect(0);
    quorate("kv get k --endpoints " + mirror).expect(0);
    quorate("kill n1").expect(0);

    killDuringPromotion("mirror/promotion");
    killDuringPromotion("mirror-promotion");
    var result = quorate(PROMOTE).expect(0).json();
    assertTrue(result.get("promoted").asBoolean(), result::toString);
    assertTrue(result.get("warnings").toString().contains("mirror certificate"), result::toString);
    assertEquals("old\n", quorate("kv get k --endpoints " + mirror).expect(0).out());
    quorate("kv put k new --endpoints " + mirror).expect(0);

    quorate("certs create --dir .quorate/tls --renew --node m1=127.0.0.1").expect(0);
    var rejoined =
        start("server --config .quorate/n1/quorate.yaml --set node.data_dir=empty --set members=m1=" + mirror);
    try {
      var read = "kv get k --preference secondary --endpoints " + mirror;
      Await.until(
          "n1 serves the new cluster's data",
          Duration.ofSeconds(60),
          () -> quorate(read).out().equals("new\n"),
          () -> quorate("status --endpoints " + mirror).toString());
    } finally {
      rejoined.destroyForcibly().waitFor();
    }
  }

  /** Kills the mirror as soon as a promotion has created a file, and starts it again. */
  private void killDuringPromotion(String file) throws Exception {
    var cluster = LocalCluster.open(directory.resolve(".quorate"), Map.of());
    var mirror = cluster.node("m1");
    var process = cluster.process(mirror);
    var command = start(PROMOTE);
    while (command.isAlive() && Files.notExists(mirror.data().resolve(file))) {
      LockSupport.parkNanos(100_000);
    }
    cluster.kill(mirror, process);
    command.destroyForcibly().waitFor();
    quorate("start m1").expect(0);
  }
}
