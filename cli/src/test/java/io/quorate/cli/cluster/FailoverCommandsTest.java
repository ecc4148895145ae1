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
    expect(ExitCode.OK, "n3 will replace n1", "switchover n3 --dry-run");
    expect(ExitCode.REFUSED, "n9 is not a reachable voter", "switchover n9 --dry-run");
    expect(ExitCode.OK, "\"from\":\"n1\",\"to\":\"n3\",\"done\":true", "switchover n3 -o json");
    expect(ExitCode.OK, "n2 is the leader", "failover --candidate n2");
    expect(ExitCode.OK, "n1 is the leader", "switchover");
  }

  @Test
  void neverForcesARecovery() {
    cluster.admin().loseQuorum();
    expect(ExitCode.UNHEALTHY, "quorate recover plan", "failover --accept-loss");
  }

  @Test
  void promotesAReplicaWithoutAutomaticFailover() {
    cluster.admin().appointPrimary();
    expect(ExitCode.OK, "\"done\":false", "switchover --dry-run -o json");
    expect(ExitCode.OK, "\"done\":false", "replication promote --dry-run -o json");
    expect(ExitCode.OK, "\"data_loss_possible\":false", "replication promote --dry-run -o json");
    expect(ExitCode.OK, "n3 is now the primary", "switchover n3");
  }

  /** The server alone may wait 10 s for the target to catch up, and then restarts each member. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "switchover",
        "failover",
        "recover apply",
        "replication promote",
        "replication mode sync",
        "replication auto-failover on"
      })
  void waitsLongerForAPromotionThanForOtherRequests(String line) {
    cluster.admin().appointPrimary();
    expect(ExitCode.OK, "", line);
    assertTrue(cluster.admin().promotionDeadlineSeconds() > 30);
    expect(ExitCode.OK, "", line + " --timeout 20s");
    assertTrue(cluster.admin().promotionDeadlineSeconds() <= 20);
  }

  @Test
  void onlyFailoverReplacesAnUnreachablePrimary() {
    cluster.admin().appointPrimary();
    cluster.admin().loseQuorum();
    expect(ExitCode.UNHEALTHY, "quorate failover", "switchover");
    var err = expect(ExitCode.REFUSED, "--accept-loss", "failover").err();
    assertEquals(1, err.lines().filter(line -> line.contains("Writes may be lost")).count(), err);
    expect(ExitCode.OK, "n2 is now the primary", "failover --accept-loss");
  }

  @Test
  void warnsBeforePromotingADrainedReplica() {
    cluster.admin().appointPrimary();
    expect(ExitCode.OK, "drained", "node drain n2");
    for (var line : List.of("switchover n2 --dry-run", "switchover -o json", "failover n2")) {
      expect(ExitCode.OK, "Warning: n2 is drained", line);
    }
    var other = expect(ExitCode.OK, "n3 is now the primary", "switchover n3");
    assertFalse(other.err().contains("drained"), other::toString);
  }

  @Test
  void aDryRunRejectsATransferToADrainedVoter() {
    expect(ExitCode.OK, "drained", "node drain n2");
    expect(ExitCode.REFUSED, "quorate node undrain n2", "switchover n2 --dry-run");
  }
}
