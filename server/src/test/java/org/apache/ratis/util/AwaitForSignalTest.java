package org.apache.ratis.util;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class AwaitForSignalTest {
  private final AwaitForSignal signal = new AwaitForSignal("test");

  @Test
  void retainsASignalSentBeforeTheWait() throws InterruptedException {
    signal.signal();
    assertTrue(signal.await(20, TimeUnit.SECONDS));
  }

  @Test
  void coalescesMultipleSignals() throws InterruptedException {
    signal.signal();
    signal.signal();
    signal.await();
    assertFalse(signal.await(1, TimeUnit.MILLISECONDS));
  }

  @Test
  void wakesTheWaiterOnASignal() throws InterruptedException {
    Thread signaler = Thread.ofPlatform().start(signal::signal);
    assertTrue(signal.await(20, TimeUnit.SECONDS));
    signaler.join();
  }

  @Test
  void doesNotWaitWithANonPositiveTimeout() throws InterruptedException {
    assertFalse(signal.await(0, TimeUnit.MILLISECONDS));
    assertFalse(signal.await(-1, TimeUnit.MILLISECONDS));
  }
}
