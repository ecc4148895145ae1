package io.quorate.chaos;

import io.quorate.chaos.operator.SimulatedOperatorSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates each known operator mistake once. {@code lab/operators} runs many such sessions in
 * different orders.
 */
@Tag(Tier.CONSENSUS)
class OperatorSessionIT {
  @Test
  void operatorMistakesLoseNoDataAndProduceActionableErrors() throws Exception {
    SimulatedOperatorSession.everyStep(TestSeed.value()).run();
  }
}
