package io.quorate.server.cluster.election;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.ReplicaSet;
import io.quorate.server.raft.EpochHistory;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NewEpochCauseTest {
  private static ReplicaSet set(String primary, String mode, boolean elected) {
    return new ReplicaSet(primary, Set.of("a", "b"), 1, mode, 1, false, 1, elected);
  }

  private static ElectionCause after(ReplicaSet next, boolean restored) {
    List<ReplicaSet> before = List.of(set("a", "async", false));
    return ElectionCause.newEpoch(2, new EpochHistory("id", List.of(), next, before, restored));
  }

  @Test
  void distinguishesPromotionsFromRestoresAndModeChanges() {
    assertEquals("promotion", after(set("b", "async", false), false).trigger());
    assertEquals("promotion", ElectionCause.newEpoch(2, null).trigger());
    assertEquals("restore", after(set("a", "async", false), true).trigger());
    assertEquals("mode_change", after(set("a", "sync", false), false).trigger());
    assertEquals(
        "mode changed to async with automatic failover, starting epoch 2",
        after(set("a", "async", true), false).cause());
  }
}
