package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.quorate.command.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchIndexTest {
  /** An entry that ends a thousand leases scans for the keys of each. */
  @Test
  void keysThatAreAddedBetweenScansAreNotSortedAnew() {
    var slots = new BatchIndex();
    slots.of(Bytes.utf8("b"));
    var order = slots.inOrder();
    slots.of(Bytes.utf8("a"));
    assertSame(order, slots.inOrder());
    assertEquals(List.of(Bytes.utf8("a"), Bytes.utf8("b")), List.copyOf(order.keySet()));
  }
}
