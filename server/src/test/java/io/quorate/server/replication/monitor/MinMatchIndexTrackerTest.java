package io.quorate.server.replication.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.peer.FakeGroup;
import io.quorate.server.peer.FakePeerTransport;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class MinMatchIndexTrackerTest {

  private final FakeGroup group = new FakeGroup("a", "a", "b", "c").becomeLeader(3);
  private final FakePeerTransport transport = new FakePeerTransport();
  private final MinMatchIndexTracker minMatchIndex =
      new MinMatchIndexTracker(group, () -> 7, () -> OptionalLong.of(4), transport);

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
  void aFollowerUsesTheLeadersIndex() {
    group.becomeFollower("b", 3);
    minMatchIndex.onLeaderUpdate(5);
    minMatchIndex.run();
    assertEquals(5, minMatchIndex.index());
    assertEquals(List.of(), transport.notifications);
  }
}
