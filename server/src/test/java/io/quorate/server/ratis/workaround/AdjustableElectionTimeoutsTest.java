package io.quorate.server.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.ElectionTimeout;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;

class AdjustableElectionTimeoutsTest {
  private static final DivisionProperties CONFIGURED =
      new DivisionProperties() {
        @Override
        public TimeDuration minRpcTimeout() {
          return TimeDuration.valueOf(150, TimeUnit.MILLISECONDS);
        }

        @Override
        public TimeDuration maxRpcTimeout() {
          return TimeDuration.valueOf(300, TimeUnit.MILLISECONDS);
        }

        @Override
        public TimeDuration rpcSleepTime() {
          return TimeDuration.ONE_SECOND;
        }

        @Override
        public TimeDuration rpcSlownessTimeout() {
          return TimeDuration.ONE_MINUTE;
        }
      };

  private long multiplier = 1;
  private final AdjustableElectionTimeouts timeouts =
      new AdjustableElectionTimeouts(
          CONFIGURED,
          () ->
              new ElectionTimeout(
                  Duration.ofMillis(150 * multiplier),
                  Duration.ofMillis(300 * multiplier),
                  ElectionTimeout.Reason.STARTUP));

  @Test
  void scalesElectionTimeoutsButNotLeaderValidity() {
    multiplier = 4;
    assertEquals(600, timeouts.minRpcTimeoutMs());
    assertEquals(1200, timeouts.maxRpcTimeoutMs());
    assertEquals(CONFIGURED.minRpcTimeout(), timeouts.minRpcTimeout());
  }

  /**
   * Reads the minimum and then the maximum election timeout, as Ratis does. If the maximum were
   * below the minimum, Ratis would permanently stop starting elections.
   */
  @Test
  void keepsTheMaximumAboveTheMinimumWhileShrinking() {
    multiplier = 16;
    int min = timeouts.minRpcTimeoutMs();
    multiplier = 1;
    assertTrue(timeouts.maxRpcTimeoutMs() >= min);
    assertEquals(300, timeouts.maxRpcTimeoutMs());
  }
}
