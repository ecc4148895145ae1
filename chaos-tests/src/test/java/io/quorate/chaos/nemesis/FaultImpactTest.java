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
    assertTrue(FaultImpact.MINORITY.leavesMajority(nodes));
    assertTrue(FaultImpact.MINORITY.plus(FaultImpact.NONE).leavesMajority(nodes));
    assertFalse(FaultImpact.MINORITY.plus(FaultImpact.ONE).leavesMajority(nodes));
    assertFalse(FaultImpact.ONE.plus(FaultImpact.MINORITY).leavesMajority(nodes));
    assertFalse(FaultImpact.MINORITY.plus(FaultImpact.MINORITY).leavesMajority(nodes));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void outagesAreAllowedWhileAMajorityRemains(int nodes) {
    assertTrue(FaultImpact.ONE.leavesMajority(nodes));
    assertEquals(nodes == 5, FaultImpact.ONE.plus(FaultImpact.ONE).leavesMajority(nodes));
    assertFalse(FaultImpact.ALL.leavesMajority(nodes));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void onlyAMinorityMayLoseItsData(int nodes) {
    assertTrue(FaultImpact.DATA_OF_ONE.leavesData(nodes));
    assertEquals(
        nodes == 5, FaultImpact.DATA_OF_ONE.plus(FaultImpact.DATA_OF_ONE).leavesData(nodes));
  }
}
