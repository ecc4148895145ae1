package io.quorate.server.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class LogMessageDeduplicatorTest {
  private final LogMessageDeduplicator deduplicator = new LogMessageDeduplicator();

  @Test
  void suppressesRepeatsThatDifferOnlyInNumbers() {
    assertTrue(deduplicator.shouldLog("d", "d is 8900 entries behind"));
    assertFalse(deduplicator.shouldLog("d", "d is 10 entries behind"));
    assertTrue(deduplicator.shouldLog("e", "d is 10 entries behind"), "a different subject");
    assertTrue(deduplicator.shouldLog("d", "d has not responded for 1200 ms"));
    assertTrue(
        deduplicator.shouldLog("d", "d is 10 entries behind"), "differs from the previous message");
  }

  @Test
  void logsAgainAfterASubjectIsForgotten() {
    assertTrue(deduplicator.shouldLog("d", "late"));
    assertTrue(deduplicator.shouldLog("e", "late"));
    deduplicator.forget("d");
    assertTrue(deduplicator.shouldLog("d", "late"));
    assertFalse(deduplicator.shouldLog("e", "late"));
    deduplicator.clear();
    assertTrue(deduplicator.shouldLog("e", "late"));
  }

  @Test
  void remembersOnlyTheMostRecentSubjects() {
    assertTrue(deduplicator.shouldLog("first", "late"));
    assertTrue(deduplicator.shouldLog("second", "late"));
    assertFalse(
        deduplicator.shouldLog("first", "late"), "a repeat makes the subject the most recent");
    for (int i = 0; i < LogMessageDeduplicator.MAX_SUBJECTS - 1; i++) {
      assertTrue(deduplicator.shouldLog("n" + i, "late"));
    }
    assertFalse(deduplicator.shouldLog("first", "late"));
    assertTrue(deduplicator.shouldLog("second", "late"));
  }
}
