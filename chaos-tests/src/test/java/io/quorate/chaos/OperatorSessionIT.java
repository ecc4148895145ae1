package io.quorate.chaos;

import io.quorate.chaos.operator.OperatorSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Makes each operator error once; {@code lab/operators} runs many sessions in other orders. */
@Tag(Tier.CONSENSUS)
class OperatorSessionIT {
  @Test
  void losesNothingAndIsToldWhatToDo() throws Exception {
    OperatorSession.everyStep(Seed.value()).run();
  }
}
