package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.retry.SendWindow;
import io.quorate.server.concurrent.ManualClock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicaPacerTest {
  private static final int FULL = 16 << 20;

  private final ManualClock clock = new ManualClock();
  private final SendWindow window = new SendWindow(Duration.ofMillis(100), clock);
  private long majorityIndex;
  private final ReplicaPacer pacer = new ReplicaPacer(() -> majorityIndex, clock);

  private void commit(long term, long index) {
    pacer.onCommitted(term, index, List.of(window.acquire(FULL)));
  }

  private boolean writesWait() {
    pacer.poll();
    return !window.hasRoom(FULL);
  }

  @Test
  void writesWaitForAMajorityOnlyWhileLocksAreInUse() {
    commit(1, 1);
    assertFalse(writesWait());

    assertTrue(pacer.onLockWrite());
    assertFalse(pacer.onLockWrite());
    commit(1, 2);
    majorityIndex = 1;
    assertTrue(writesWait());
    majorityIndex = 2;
    assertFalse(writesWait());

    clock.advance(ReplicaPacer.LOCK_USE);
    commit(1, 3);
    assertFalse(writesWait());
  }

  @Test
  void writesDoNotWaitForAnUnreachableMajority() {
    pacer.onLockWrite();
    commit(1, 1);
    majorityIndex = -1;
    assertFalse(writesWait());
    commit(1, 2);
    assertFalse(writesWait());
  }

  @Test
  void writesDoNotWaitForAMajorityThatIsFarBehind() {
    commit(1, 1);
    clock.advance(ReplicaPacer.MAX_LAG);
    assertFalse(writesWait());
    pacer.onLockWrite();
    commit(1, 2);
    assertFalse(writesWait());

    majorityIndex = 1;
    commit(1, 3);
    assertTrue(writesWait());
    clock.advance(ReplicaPacer.MAX_LAG);
    assertFalse(writesWait());
  }

  @Test
  void writesKeepWaitingForASlowMajorityThatMakesProgress() {
    pacer.onLockWrite();
    commit(1, 1);
    commit(1, 2);
    for (majorityIndex = 0; majorityIndex < 2; majorityIndex++) {
      assertTrue(writesWait());
      clock.advance(ReplicaPacer.MAX_LAG.minusMillis(1));
      assertTrue(writesWait());
    }
    assertFalse(writesWait());
  }

  @Test
  void aNewTermForgetsTheLagOfDiscardedEntries() {
    pacer.onLockWrite();
    commit(1, 100);
    clock.advance(ReplicaPacer.MAX_LAG);
    assertFalse(writesWait());
    commit(2, 1);
    assertTrue(writesWait());
  }
}
