package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.admission.ProcessResources;
import io.quorate.server.metrics.Metrics;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.junit.jupiter.api.Test;

class MicrometerMetricRegistriesTest {
  private static final String MEMBER = "id-1@group-A";
  private final MicrometerMetricRegistries registries = new MicrometerMetricRegistries();

  private static MetricRegistryInfo info(String component) {
    return new MetricRegistryInfo(MEMBER, "ratis", component, "");
  }

  private static boolean isExported(String meter) {
    var node = Metrics.ofMember(MEMBER).orElseThrow();
    return node.find(meter).tag(Metrics.RATIS_MEMBER, MEMBER).meter() != null;
  }

  @Test
  void keepsServerMetersAfterLeadershipLossUntilTheDivisionCloses() {
    String meter = "quorate.ratis.server.num_failed_client_write_on_server";
    var server = info("server");
    var elections = info("leader_election");
    try (var _ = new Metrics("test", "n1", "id-1", ProcessResources.unshared())) {
      registries.create(elections);
      registries.create(server).counter("numFailedClientWriteOnServer").inc();
      assertTrue(isExported(meter));
      // Ratis removes this registry when the node loses leadership, but the meter must stay.
      registries.remove(server);
      assertTrue(isExported(meter));
      registries.remove(elections);
      // Ratis removes this registry again when the local Raft member closes.
      registries.remove(server);
      assertFalse(isExported(meter));
    }
  }
}
