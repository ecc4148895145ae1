package io.quorate.server.replication.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.server.config.NodeConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how the settings determine the state of a replica that does not respond. */
class ReplicaClassifierTest {
  @Test
  void byDefaultAReplicaLagsAfterASecondAndIsDisconnectedAfterAMinute() {
    assertEquals("connected", stateAfter(1_000, Map.of()));
    assertEquals("lagging", stateAfter(1_001, Map.of()));
    assertEquals("lagging", stateAfter(60_000, Map.of()));
    assertEquals("disconnected", stateAfter(60_001, Map.of()));
  }

  @Test
  void theReplicaTimeoutIsConfigurable() {
    Map<String, String> settings = Map.of("replication.replica_timeout_secs", "30");
    assertEquals("lagging", stateAfter(30_000, settings));
    assertEquals("disconnected", stateAfter(30_001, settings));
  }

  private static String stateAfter(long millisSinceContact, Map<String, String> settings) {
    Map<String, String> overrides = new HashMap<>(settings);
    overrides.put("replication.role", "primary");
    var classifier = ReplicaClassifier.of(NodeConfig.load(null, Map.of(), overrides));
    var replica = ReplicaStatus.newBuilder();
    classifier.classify(replica, Duration.ZERO, Duration.ofMillis(millisSinceContact), false);
    return replica.getReplicaState();
  }
}
