package io.quorate.testkit;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Proxy;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TestClusterTest {
  @ParameterizedTest
  @CsvSource({"nodes, 0", "learners, -1", "timeoutSeconds, 0"})
  void rejectsANumberThatIsOutOfRangeBeforeStartingANode(String name, int belowMin) {
    for (int value : new int[] {Integer.MIN_VALUE, belowMin, Integer.MAX_VALUE}) {
      var annotation =
          (QuorateCluster)
              Proxy.newProxyInstance(
                  getClass().getClassLoader(),
                  new Class<?>[] {QuorateCluster.class},
                  (_, method, _) ->
                      method.getName().equals(name) ? value : method.getDefaultValue());
      var failure =
          assertThrows(IllegalArgumentException.class, () -> TestCluster.start(annotation));
      assertTrue(
          String.valueOf(failure.getMessage()).startsWith(name + " must be from "),
          failure::toString);
    }
  }
}
