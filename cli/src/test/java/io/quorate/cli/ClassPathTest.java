package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.Main;
import java.net.URL;
import org.junit.jupiter.api.Test;

/**
 * Checks that the Apache Ratis class that Quorate patches appears on the class path before the
 * original class. The result also holds for the runnable jar, because both class paths follow
 * Maven's dependency order.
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
