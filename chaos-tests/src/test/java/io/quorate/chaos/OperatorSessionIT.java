package io.quorate.chaos;

import io.quorate.chaos.operator.SimulatedOperatorSession;
import io.quorate.testing.TestSeed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs one session in which a simulated operator makes each known mistake once. The script {@code
 * lab/operators} runs many such sessions, with the mistakes in different orders.
 */
@Tag(Tier.CONSENSUS)
class OperatorSessionIT {
  @Test
  void operatorMistakesLoseNoDataAndProduceActionableErrors() throws Exception {
    SimulatedOperatorSession.everyStep(TestSeed.value()).run();
  }
}
