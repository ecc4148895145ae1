package io.quorate.chaos;

import io.quorate.chaos.explorer.FaultExplorer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The explorer's plans of fixed seeds. As part of {@link FaultExplorerIT}, they would finish alone.
 */
class SeededPlansIT {
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 407_012_862, 975_166_721})
  void survivesThePlanOfASeed(long seed) {
    FaultExplorerIT.run(new FaultExplorer(), seed);
  }
}
