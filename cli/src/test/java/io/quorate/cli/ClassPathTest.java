package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.Main;
import java.net.URL;
import org.junit.jupiter.api.Test;

/**
 * Checks the class path order. The test class path has the same order as the runnable jar, because
 * both follow the dependency order.
 */
class ClassPathTest {
  @Test
  void patchedRatisClassPrecedesTheOriginal() throws ClassNotFoundException {
    assertEquals(
        locationOf(Main.class), locationOf(Class.forName("org.apache.ratis.util.AwaitForSignal")));
  }

  private static URL locationOf(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }
}
