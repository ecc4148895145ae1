package io.quorate.server.ratis;

import static io.quorate.server.ratis.AdaptiveElectionTimeout.HALF_LIFE;
import static io.quorate.server.ratis.AdaptiveElectionTimeout.HOLD;
import static io.quorate.server.ratis.AdaptiveElectionTimeout.SAFETY_FACTOR;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.raft.ElectionTimeout;
import io.quorate.server.raft.ElectionTimeout.Reason;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AdaptiveElectionTimeoutTest {
  private static final ElectionTimeout CONFIGURED =
      new ElectionTimeout(ofMillis(150), ofMillis(300), Reason.CONFIGURED);
  private static final Duration LIMIT = ofSeconds(2);
  private static final Duration HEARTBEAT_INTERVAL = ofMillis(50);

  private AdaptiveElectionTimeout timeout = create(LIMIT);
  private long nanos = ofMinutes(10).toNanos();
  private long term = 5;
  private long commit = 100;

  private static AdaptiveElectionTimeout create(Duration limit) {
    return new AdaptiveElectionTimeout(CONFIGURED, limit, HEARTBEAT_INTERVAL, 0);
  }

  private static ElectionTimeout extended(long minMs, Reason reason) {
    return new ElectionTimeout(ofMillis(minMs), ofMillis(2 * minMs), reason);
  }

  private ElectionTimeout after(Duration time) {
    nanos += time.toNanos();
    return timeout.at(nanos);
  }

  private ElectionTimeout delay(long ms, Reason reason) {
    timeout.onDelay(ofMillis(ms), reason, nanos);
    return timeout.at(nanos);
  }

  private ElectionTimeout heartbeatAfter(long ms) {
    nanos += ofMillis(ms).toNanos();
    timeout.onHeartbeat(term, nanos);
    return timeout.at(nanos);
  }

  private long minMsInNextTerm(long committed) {
    commit += committed;
    timeout.onTerm(++term, commit, nanos);
    return timeout.at(nanos).min().toMillis();
  }

  @Test
  void lateHeartbeatsDoNotExtendTheLocalTimeouts() {
    assertEquals(Reason.LATE_HEARTBEATS, delay(100, Reason.LATE_HEARTBEATS).reason());
    assertEquals(CONFIGURED, timeout.localAt(nanos));

    assertEquals(Reason.LATE_HEARTBEATS, delay(50, Reason.SCHEDULING_DELAY).reason());
    assertEquals(extended(300, Reason.SCHEDULING_DELAY), timeout.localAt(nanos));
  }

  @Test
  void aSlowStartDoesNotUseUpTheTimeAtTheLimit() {
    nanos = HOLD.plus(HALF_LIFE).toNanos();
    timeout.onReplication(nanos);
    assertEquals(extended(1000, Reason.STARTUP), after(HOLD));
    timeout.onReplication(nanos);
    assertEquals(extended(500, Reason.STARTUP), after(HALF_LIFE));
  }

  @Test
  void aNodeInAnOldJvmDoesNotStartAtTheLimit() {
    var before = delay(50, Reason.SCHEDULING_DELAY);
    timeout.onReplication(nanos);
    assertEquals(before, timeout.at(nanos));
  }

  @Test
  void aNewJvmStartsAtTheLimit() {
    nanos = 0;
    assertEquals(extended(1000, Reason.STARTUP), after(ofSeconds(3)));
    assertEquals(CONFIGURED, after(ofMinutes(1)));
  }

  @Test
  void followsTheLongestRecentDelayAndReturnsToTheConfiguredValues() {
    var peak = extended(100 * SAFETY_FACTOR, Reason.GARBAGE_COLLECTION);
    assertEquals(peak, delay(100, Reason.GARBAGE_COLLECTION));
    assertEquals(peak, delay(80, Reason.SCHEDULING_DELAY));
    assertEquals(peak, after(HOLD));
    assertEquals(extended(50 * SAFETY_FACTOR, Reason.GARBAGE_COLLECTION), after(HALF_LIFE));
    assertEquals(
        extended(80 * SAFETY_FACTOR, Reason.SCHEDULING_DELAY), delay(80, Reason.SCHEDULING_DELAY));
    assertEquals(CONFIGURED, after(ofMinutes(1)));
  }

  @Test
  void ignoresShortDelaysAndOutages() {
    assertEquals(CONFIGURED, delay(15, Reason.SCHEDULING_DELAY));
    assertEquals(CONFIGURED, delay(5000, Reason.SCHEDULING_DELAY));
  }

  @Test
  void neverExceedsTheLimit() {
    assertEquals(LIMIT, delay(900, Reason.SCHEDULING_DELAY).max());
  }

  @Test
  void staysFixedIfTheLimitIsTheConfiguredMaximum() {
    timeout = create(CONFIGURED.max());
    nanos = 0;
    assertEquals(CONFIGURED, delay(100, Reason.SCHEDULING_DELAY));
    for (int i = 0; i < 10; i++) {
      assertEquals(150, minMsInNextTerm(0));
    }
  }

  @Test
  void aLateHeartbeatCountsButTheFailureOfALeaderDoesNot() {
    assertEquals(CONFIGURED, heartbeatAfter(0));
    assertEquals(CONFIGURED, heartbeatAfter(55));
    term++;
    assertEquals(CONFIGURED, heartbeatAfter(400));
    timeout.onHeartbeat(term - 1, nanos);
    assertEquals(extended(100 * SAFETY_FACTOR, Reason.LATE_HEARTBEATS), heartbeatAfter(150));
  }

  @Test
  void doublesWhileTermsPassWithoutAWrite() {
    timeout.onTerm(term, commit, nanos);
    // Committing one entry is not progress, because a new leader always appends one of its own.
    assertEquals(
        List.of(150L, 150L, 300L, 600L, 1000L, 1000L),
        IntStream.range(0, 6).mapToObj(i -> minMsInNextTerm(i % 2)).toList());
    assertEquals(Reason.FAILED_ELECTIONS, timeout.at(nanos).reason());
  }

  @Test
  void doesNotBackOffWhileLeadersCommitWritesOrAfterAJumpToAHigherTerm() {
    timeout.onTerm(term, commit, nanos);
    term = 80;
    for (int i = 0; i < 20; i++) {
      assertEquals(150, minMsInNextTerm(i % 3 == 1 ? 10 : 0));
    }
  }
}
