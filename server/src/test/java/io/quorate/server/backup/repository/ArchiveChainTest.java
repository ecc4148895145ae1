package io.quorate.server.backup.repository;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ArchiveChainTest {
  private static final TermIndex START = new TermIndex(1, 5);

  @Test
  void joinsTheOverlappingSegmentsOfTwoWriters() {
    var chains =
        ArchiveChain.from(
            START,
            List.of(
                segment(1, 14, 2, 20, 400),
                segment(1, 10, 1, 14, 0),
                segment(1, 10, 1, 12, 200),
                segment(1, 0, 1, 3, 50),
                segment(1, 3, 1, 10, 100)));
    assertEquals(List.of(new TermIndex(2, 20)), ends(chains));
    assertEquals(400, chains.getFirst().completeUntilMs());
    assertEquals(Optional.of(new TermIndex(1, 14)), chains.getFirst().positionAt(14));
    assertEquals(Optional.of(new TermIndex(2, 15)), chains.getFirst().positionAt(15));
  }

  @Test
  void endsAtAGap() {
    var segments =
        List.of(segment(1, 0, 1, 10, 0), segment(1, 11, 1, 20, 0), segment(1, 20, 2, 30, 0));
    assertEquals(List.of(new TermIndex(1, 10)), ends(ArchiveChain.from(START, segments)));
    assertEquals(Optional.empty(), ArchiveChain.between(START, new TermIndex(1, 20), segments));
  }

  @Test
  void branchesInTheMiddleOfASegment() {
    var chains =
        ArchiveChain.from(
            START,
            List.of(
                segment(1, 0, 1, 10, 100), segment(1, 10, 1, 20, 200), segment(1, 8, 9, 12, 0)));
    assertEquals(List.of(new TermIndex(1, 20), new TermIndex(9, 12)), ends(chains));
    ArchiveChain latest = chains.getLast();
    assertEquals(List.of(8L, 12L), latest.links().stream().map(it -> it.lastIndex()).toList());
    assertEquals(0, latest.completeUntilMs(), "the first segment's time is after the branch");
    assertTrue(latest.contains(new TermIndex(1, 8)));
    assertFalse(latest.contains(new TermIndex(1, 9)));
  }

  @Test
  void ignoresABranchFromBeforeTheStart() {
    var segments = List.of(segment(1, 0, 1, 10, 0), segment(1, 3, 9, 12, 0));
    assertEquals(List.of(new TermIndex(1, 10)), ends(ArchiveChain.from(START, segments)));
  }

  @Test
  void anEmptySegmentExtendsTheTimeOfAnIdleCluster() {
    var chain = ArchiveChain.from(START, List.of(segment(1, 5, 1, 5, 900))).getFirst();
    assertEquals(START, chain.end());
    assertEquals(900, chain.completeUntilMs());
  }

  private static List<TermIndex> ends(List<ArchiveChain> chains) {
    return chains.stream().map(ArchiveChain::end).toList();
  }

  private static SegmentInfo segment(
      long previousTerm, long previousIndex, long term, long index, long completeUntilMs) {
    var segment =
        new SegmentInfo(
            "log/g/1-0/",
            new TermIndex(previousTerm, previousIndex),
            new TermIndex(term, index),
            0,
            completeUntilMs,
            "0".repeat(16),
            "",
            1);
    return SegmentInfo.parse(segment.name(), 1).orElseThrow();
  }
}
