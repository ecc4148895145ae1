package io.quorate.server.shipping;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.TailEnd.Reason;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogReplayerTest {
  private final FakeUpstream source;
  private final FakeUpstream copy;
  private final List<TermIndex> applied = new ArrayList<>();

  LogReplayerTest(@TempDir Path directory) {
    source = new FakeUpstream(directory.resolve("source"));
    copy = new FakeUpstream(directory.resolve("copy"));
    source.advance(1);
    copy.advance(1);
    source.put(1, "a");
    source.advance(2);
    source.put(2, "b");
  }

  @AfterEach
  void close() {
    source.close();
    copy.close();
  }

  private void replay(TermIndex after, long lastIndex) throws Exception {
    LogBatch batch = source.cursor(after).next(Integer.MAX_VALUE).orElseThrow();
    LogReplayer.apply(copy.engine, batch, lastIndex, applied::add);
  }

  private void assertDiverged(TermIndex after, String message) {
    var e = assertThrows(ShippingException.class, () -> replay(after, Long.MAX_VALUE));
    assertEquals(Reason.DIVERGED, e.reason());
    assertTrue(e.end().getMessage().contains(message), e.toString());
  }

  @Test
  void stopsAtTheLastIndexAndAppliesNothingTwice() throws Exception {
    replay(TermIndex.NONE, 2);
    assertEquals(new TermIndex(2, 2), copy.engine.applied());
    replay(TermIndex.NONE, Long.MAX_VALUE);
    replay(TermIndex.NONE, Long.MAX_VALUE);
    assertEquals(List.of(new TermIndex(1, 1), new TermIndex(2, 2), new TermIndex(2, 3)), applied);
    assertEquals(source.engine.digest().root(), copy.engine.digest().root());
  }

  @Test
  void refusesAGap() {
    assertDiverged(new TermIndex(1, 1), "do not continue");
    assertEquals(List.of(), applied);
  }

  @Test
  void refusesAnotherTermAtTheSameIndex() {
    copy.put(1, "a");
    copy.advance(1);
    assertDiverged(new TermIndex(2, 2), "do not continue");
    assertEquals(List.of(), applied);
  }

  @Test
  void detectsOtherDataAtTheSamePosition() {
    copy.put(1, "other");
    assertDiverged(new TermIndex(1, 1), "digest");
    assertDiverged(new TermIndex(2, 3), "digest");
  }
}
