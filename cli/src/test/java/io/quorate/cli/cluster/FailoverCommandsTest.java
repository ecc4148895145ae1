package io.quorate.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.FakeCluster.CliResult;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FailoverCommandsTest {
  private final FakeCluster cluster = new FakeCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  private CliResult expect(int code, String text, String line) {
    var result = cluster.run(line.split(" ", -1));
    assertEquals(code, result.code(), result::toString);
    assertTrue((result.out() + result.err()).contains(text), result::toString);
    return result;
  }

  @Test
  void transfersLeadershipIfTheClusterElectsItsLeader() {
    expect(ExitCode.OK, "\"done\":false", "leader step-down --to n3 --dry-run -o json");
    expect(
        ExitCode.OK,
        "\"from\":\"n1\",\"to\":\"n3\",\"done\":true",
        "leader step-down --to n3 -o json");
    expect(ExitCode.OK, "n1 is now the leader", "leader step-down");
  }

  @Test
  void failoverRefusesToReplaceAHealthyLeaderOrPrimary() {
    expect(ExitCode.REFUSED, "`quorate leader step-down --to n2`", "failover --to n2");
    cluster.admin().appointPrimary();
    for (var line : List.of("failover", "failover --dry-run", "failover --accept-loss")) {
      expect(
          ExitCode.REFUSED, "accepts writes; to replace it, run `quorate leader step-down`", line);
    }
  }

  @Test
  void failoverCanForceOutAPrimaryThatIsCutOffFromItsReplicas() {
    cluster.admin().appointPrimary();
    cluster.admin().isolate("n1");
    expect(ExitCode.REFUSED, "stop it first", "failover");
    expect(ExitCode.OK, "n2 is now the primary", "failover --accept-loss");
  }

  @Test
  void neverForcesARecovery() {
    cluster.admin().loseQuorum();
    expect(ExitCode.UNHEALTHY, "quorate recover quorum --dry-run", "failover --accept-loss");
  }

  @Test
  void promotesAReplicaWithoutAutomaticFailover() {
    cluster.admin().appointPrimary();
    expect(ExitCode.OK, "\"done\":false", "leader step-down --dry-run -o json");
    expect(ExitCode.OK, "\"data_loss_possible\":false", "leader step-down --dry-run -o json");
    expect(ExitCode.OK, "n3 is now the primary", "leader step-down --to n3");
  }

  /** The server alone may wait 10 s for the target to catch up, and then restarts each member. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "leader step-down",
        "failover --accept-loss",
        "recover quorum",
        "replication mode sync",
        "replication auto-failover on"
      })
  void waitsLongerForAPromotionThanForOtherRequests(String line) {
    cluster.admin().appointPrimary();
    if (line.startsWith("failover")) cluster.admin().loseQuorum();
    expect(ExitCode.OK, "", line);
    assertTrue(cluster.admin().promotionDeadlineSeconds() > 30);
    expect(ExitCode.OK, "", line + " --timeout 20s");
    assertTrue(cluster.admin().promotionDeadlineSeconds() <= 20);
  }

  @Test
  void onlyFailoverReplacesAnUnreachablePrimary() {
    cluster.admin().appointPrimary();
    cluster.admin().loseQuorum();
    expect(ExitCode.UNHEALTHY, "quorate failover", "leader step-down");
    var err = expect(ExitCode.REFUSED, "--accept-loss", "failover").err();
    assertEquals(1, err.lines().filter(line -> line.contains("Writes may be lost")).count(), err);
    expect(ExitCode.OK, "n2 is now the primary", "failover --accept-loss");
  }

  @Test
  void warnsBeforePromotingADrainedReplica() {
    cluster.admin().appointPrimary();
    expect(ExitCode.OK, "drained", "node drain n2");
    for (var line : List.of("leader step-down --to n2 --dry-run", "leader step-down -o json")) {
      expect(ExitCode.OK, "Warning: n2 is drained", line);
    }
    var other = expect(ExitCode.OK, "n3 is now the primary", "leader step-down --to n3");
    assertFalse(other.err().contains("drained"), other::toString);
    cluster.admin().loseQuorum();
    expect(ExitCode.OK, "Warning: n2 is drained", "failover --to n2 --accept-loss");
  }
}
