package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Follows the disaster recovery guide on a local cluster with TLS, and kills the mirror twice. */
@Tag(Tier.PRIMARY)
class MirrorPromotionIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String PROMOTE =
      "recover from-mirror m1 --accept-loss -o json --tls-cert .quorate/tls/m1.pem"
          + " --tls-key .quorate/tls/m1-key.pem";

  @TempDir private Path directory;

  @RegisterExtension
  final LocalClusterInvariants invariants =
      new LocalClusterInvariants(() -> directory.resolve(".quorate"));

  private CliRunner.Result quorate(String line) {
    return new CliRunner(directory).run(line.split(" ", -1));
  }

  private Process start(String line, Path log) throws IOException {
    return new CliRunner(directory).start(log.toFile(), log.toFile(), line.split(" ", -1));
  }

  private static String read(Path log) {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
    assertFalse(result.get("group_id").asText().isEmpty(), result::toString);
    assertTrue(result.get("warnings").toString().contains("mirror certificate"), result::toString);
    assertEquals("old\n", quorate("kv get k --endpoints " + mirror).expect(0).out());
    quorate("kv put k new --endpoints " + mirror).expect(0);

    var log = directory.resolve("rejoined.log");
    var rejoined =
        start(
            "server --config .quorate/n1/quorate.yaml --set node.data_dir=empty --set members=m1="
                + mirror,
            log);
    try {
      Await.until(
          "m1 cannot admit n1",
          TIMEOUT,
          () -> read(log).contains("waiting to be admitted"),
          () -> read(log));
      quorate("certs create --dir .quorate/tls --renew --node m1=127.0.0.1").expect(0);
      Await.until(
          "n1 has joined", TIMEOUT, () -> read(log).contains("full sync done"), () -> read(log));
    } finally {
      rejoined.destroyForcibly().waitFor();
    }
  }

  /** Kills the mirror as soon as a promotion has created a file, and starts it again. */
  private void killDuringPromotion(String file) throws Exception {
    var cluster = LocalCluster.open(directory.resolve(".quorate"), Map.of());
    var mirror = cluster.node("m1");
    var process = cluster.process(mirror);
    var command = start(PROMOTE, directory.resolve("promote.log"));
    while (command.isAlive() && Files.notExists(mirror.data().resolve(file))) {
      LockSupport.parkNanos(100_000);
    }
    process.kill();
    command.destroyForcibly().waitFor();
    quorate("up m1").expect(0);
  }
}
