package io.quorate.chaos.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FaultImpactTest {
  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void minorityFaultCannotBeCombinedWithAnotherOutage(int nodes) {
    assertTrue(FaultImpact.MINORITY.preservesMajority(nodes));
    assertTrue(FaultImpact.MINORITY.plus(FaultImpact.NONE).preservesMajority(nodes));
    assertFalse(FaultImpact.MINORITY.plus(FaultImpact.ONE).preservesMajority(nodes));
    assertFalse(FaultImpact.ONE.plus(FaultImpact.MINORITY).preservesMajority(nodes));
    assertFalse(FaultImpact.MINORITY.plus(FaultImpact.MINORITY).preservesMajority(nodes));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void outagesAreAllowedWhileAMajorityRemains(int nodes) {
    assertTrue(FaultImpact.ONE.preservesMajority(nodes));
    assertEquals(nodes == 5, FaultImpact.ONE.plus(FaultImpact.ONE).preservesMajority(nodes));
    assertFalse(FaultImpact.ALL.preservesMajority(nodes));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void onlyAMinorityMayLoseItsData(int nodes) {
    assertTrue(FaultImpact.ONE_WITH_DATA_LOSS.preservesData(nodes));
    assertEquals(
        nodes == 5,
        FaultImpact.ONE_WITH_DATA_LOSS.plus(FaultImpact.ONE_WITH_DATA_LOSS).preservesData(nodes));
  }
}
