package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.Main;
import java.net.URL;
import org.junit.jupiter.api.Test;

/**
 * Checks that Quorate's patched Ratis class precedes the original on the class path. The test's
 * class path has the same order as the runnable jar's, because both follow Maven's dependency
 * order.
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
