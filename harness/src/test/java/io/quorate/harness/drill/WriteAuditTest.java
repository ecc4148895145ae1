package io.quorate.harness.drill;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the detection of lost and duplicated writes. Each test starts with two acknowledged writes
 * to one key and varies the final read.
 */
class WriteAuditTest {
  @TempDir private Path directory;
  private final Histories history = new Histories();

  @BeforeEach
  void write() {
    history.ok("k", "a", 1, "n1", 0, 10).ok("k", "b", 2, "n1", 20, 30);
  }

  private WriteAudit audit() {
    return WriteAudit.of(history.writeTo(directory.resolve("h.jsonl")));
  }

  @Test
  void findsNoLossWhenAllWritesArePresent() {
    history.read("k", "b", 2, 40, 50);
    assertEquals(new WriteAudit(0, 0), audit());
  }

  @Test
  void countsAllWritesAsLostIfTheKeyIsAbsent() {
    history.read("k", null, 0, 40, 50);
    assertEquals(new WriteAudit(2, 0), audit());
  }

  @Test
  void countsAWriteNewerThanTheFinalVersionAsLost() {
    history.read("k", "a", 1, 40, 50);
    assertEquals(new WriteAudit(1, 0), audit());
  }

  @Test
  void countsAWriteAsLostIfItsVersionHasAnotherValue() {
    history.unknown("k", "c", 31, 39).read("k", "c", 2, 40, 50);
    assertEquals(new WriteAudit(1, 0), audit());
  }

  @Test
  void twoWritesCannotBothHaveTheSameVersion() {
    history.ok("k", "c", 2, "n2", 31, 39).read("k", "b", 2, 40, 50);
    assertEquals(new WriteAudit(1, 0), audit());
  }

  @Test
  void excludesALossOnlyIfKeyAndValueMatch() {
    history.ok("k", "c", 2, "n2", 31, 39).read("k", "c", 2, 40, 50);
    var all = history.writeTo(directory.resolve("h.jsonl"));
    assertEquals(0, WriteAudit.lostExcluding(Set.of(new WriteAudit.Put("k", "b")), all));
    assertEquals(1, WriteAudit.lostExcluding(Set.of(new WriteAudit.Put("k", "a")), all));
    assertEquals(1, WriteAudit.lostExcluding(Set.of(new WriteAudit.Put("other", "b")), all));
  }

  @Test
  void countsAnUnexplainedVersionAsADuplicate() {
    history.read("k", "b", 3, 40, 50);
    assertEquals(new WriteAudit(0, 1), audit());
  }

  @Test
  void aWriteOfUnknownOutcomeExplainsOneVersion() {
    history.unknown("k", "c", 31, 39).read("k", "b", 3, 40, 50);
    assertEquals(new WriteAudit(0, 0), audit());
    history.read("k", "b", 4, 60, 70);
    assertEquals(new WriteAudit(0, 1), audit());
  }
}
