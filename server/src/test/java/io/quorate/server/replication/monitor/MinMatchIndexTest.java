package io.quorate.server.replication.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.transport.peer.FakeGroup;
import io.quorate.server.transport.peer.FakePeerTransport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class MinMatchIndexTest {
  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1_000); // it wraps
  private final FakeGroup group = new FakeGroup("a", "a", "b", "c").leads(3);
  private final FakePeerTransport links = new FakePeerTransport();
  private final MinMatchIndex log = new MinMatchIndex(group, () -> 7, links, nanos::get);

  @Test
  void theLeaderTellsTheOthers() {
    log.run();
    assertEquals(7, log.index());
    assertEquals(
        List.of("b", "c"), links.told.stream().map(FakePeerTransport.Told::peer).sorted().toList());
    assertEquals(7, links.told.getLast().news().getCommonLog().getMatchIndex());
  }

  @Test
  void itIsToldAgainEveryTwoSeconds() {
    for (int ms = 0; ms < 10_000; ms++) {
      log.run();
      nanos.addAndGet(Duration.ofMillis(1).toNanos());
    }
    assertEquals(5 * 2, links.told.size());
  }

  @Test
  void othersBelieveTheLeader() {
    group.follows("b", 3);
    log.told(5);
    log.run();
    assertEquals(5, log.index());
    assertEquals(List.of(), links.told);
  }
}
