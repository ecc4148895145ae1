package io.quorate.server.shipping;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.proto.internal.v1.TailEnd;
import io.quorate.proto.internal.v1.TailEnd.Reason;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogCursorTest {
  private static final int ALL = Integer.MAX_VALUE;

  private final FakeUpstream node;

  /** Creates the entries 0 to 2 in term 1, and 3 and 4 in term 3. */
  LogCursorTest(@TempDir Path directory) {
    node = new FakeUpstream(directory);
    node.advance(1);
    node.put(1, "a");
    node.put(1, "b");
    node.advance(3);
    node.put(3, "c");
  }

  @AfterEach
  void close() {
    node.close();
  }

  private static TailEnd failure(LogCursor cursor) {
    return assertThrows(ShippingException.class, () -> cursor.next(ALL)).end();
  }

  @Test
  void readsOnlyAppliedEntriesAndThenHeartbeats() throws Exception {
    node.entries.put(5L, ShippedEntry.newBuilder().setTerm(3).build());
    LogCursor cursor = node.cursor(new TermIndex(1, 1));
    LogBatch batch = cursor.next(ALL).orElseThrow();
    assertEquals(List.copyOf(node.entries.subMap(2L, 5L).values()), batch.getEntriesList());
    assertEquals(node.engine.digest().root(), batch.getDigest());

    LogBatch heartbeat = cursor.next(ALL).orElseThrow();
    assertEquals(new TermIndex(3, 4), LogReplayer.previous(heartbeat));
    assertEquals(0, heartbeat.getEntriesCount());
    assertEquals(batch.getDigest(), heartbeat.getDigest());
  }

  @Test
  void reachesADigestEvenIfWritesNeverStop() throws Exception {
    String digest = node.engine.digest().root();
    LogCursor cursor = node.cursor(new TermIndex(1, 1));
    var digests = new ArrayList<String>();
    for (int i = 0; i < 3; i++) {
      digests.add(cursor.next(1).orElseThrow().getDigest());
      node.put(3, "later");
    }
    assertEquals(List.of("", "", digest), digests);
  }

  @Test
  void reportsAPurgedEntryInsteadOfSkippingIt() throws Exception {
    node.entries.headMap(3L).clear();
    assertEquals(Reason.PURGED, failure(node.cursor(new TermIndex(1, 1))).getReason());
    assertEquals(2, node.cursor(new TermIndex(1, 2)).next(ALL).orElseThrow().getEntriesCount());
  }

  @Test
  void detectsADiscardedPositionByItsTerm() {
    for (TermIndex lost : List.of(new TermIndex(1, 3), new TermIndex(2, 3), new TermIndex(1, 9))) {
      TailEnd end = failure(node.cursor(lost));
      assertEquals(Reason.DIVERGED, end.getReason(), lost.toString());
      assertEquals(2, end.getCommonIndex(), lost.toString());
    }
  }

  @Test
  void waitsWhileThisNodeIsBehindAndChecksThePositionAfterward() throws Exception {
    LogCursor reached = node.cursor(new TermIndex(3, 5));
    LogCursor lost = node.cursor(new TermIndex(3, 6));
    assertEquals(Optional.empty(), reached.next(ALL));
    node.put(3, "d");
    assertTrue(reached.next(ALL).isPresent());
    assertEquals(Optional.empty(), lost.next(ALL));
    node.advance(4);
    assertEquals(Reason.DIVERGED, failure(lost).getReason());
  }

  @Test
  void aNodeInAnEarlierTermNeverDeclaresDivergence() throws Exception {
    assertEquals(Optional.empty(), node.cursor(new TermIndex(4, 3)).next(ALL));
  }

  @Test
  void stopsWhenTheStateIsReplacedOrHalted() throws Exception {
    LogCursor cursor = node.cursor(TermIndex.NONE);
    assertTrue(cursor.next(1).isPresent());
    node.state.onOpened(node.engine);
    assertEquals(Reason.UNAVAILABLE, failure(cursor).getReason());

    node.state.retire("removed");
    assertEquals("removed", failure(node.cursor(TermIndex.NONE)).getMessage());
  }
}
