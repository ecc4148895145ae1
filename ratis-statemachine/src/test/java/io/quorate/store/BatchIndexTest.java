package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.quorate.command.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchIndexTest {
  /**
   * Checks that keys are not sorted again for every scan, because an entry that expires a thousand
   * leases scans a thousand times.
   */
  @Test
  void reusesTheSortedViewWhenKeysAreAddedBetweenScans() {
    var slots = new BatchIndex();
    slots.getOrCreate(Bytes.utf8("b"));
    var order = slots.sorted();
    slots.getOrCreate(Bytes.utf8("a"));
    assertSame(order, slots.sorted());
    assertEquals(List.of(Bytes.utf8("a"), Bytes.utf8("b")), List.copyOf(order.keySet()));
  }
}
