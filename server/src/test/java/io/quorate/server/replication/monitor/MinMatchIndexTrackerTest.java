package io.quorate.server.replication.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.peer.FakeGroup;
import io.quorate.server.peer.FakePeerTransport;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class MinMatchIndexTrackerTest {
  // The fake clock starts just below Long.MAX_VALUE, so that the tests cover overflow.
  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1_000);
  private final FakeGroup group = new FakeGroup("a", "a", "b", "c").becomeLeader(3);
  private final FakePeerTransport transport = new FakePeerTransport();
  private final MinMatchIndexTracker minMatchIndex =
      new MinMatchIndexTracker(group, () -> 7, () -> OptionalLong.of(4), transport, nanos::get);

  @Test
  void theLeaderSendsTheIndexToAllFollowers() {
    minMatchIndex.run();
    assertEquals(7, minMatchIndex.index());
    assertEquals(
        List.of("b", "c"),
        transport.notifications.stream()
            .map(FakePeerTransport.SentNotification::peer)
            .sorted()
            .toList());
    assertEquals(
        7, transport.notifications.getLast().notification().getMinMatchIndex().getMatchIndex());
    assertEquals(
        4, transport.notifications.getLast().notification().getMinMatchIndex().getShippedIndex());
  }

  @Test
  void resendsTheIndexEveryTwoSeconds() {
    for (int ms = 0; ms < 10_000; ms++) {
      minMatchIndex.run();
      nanos.addAndGet(Duration.ofMillis(1).toNanos());
    }
    assertEquals(5 * 2, transport.notifications.size());
  }

  @Test
  void aFollowerUsesTheLeadersIndex() {
    group.becomeFollower("b", 3);
    minMatchIndex.onLeaderUpdate(5);
    minMatchIndex.run();
    assertEquals(5, minMatchIndex.index());
    assertEquals(List.of(), transport.notifications);
  }
}
