package io.quorate.server.replication.rollback;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.TextFormat;
import io.quorate.proto.v1.Rollback;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * Pins the field names of the {@link Rollback} message. {@link RollbackStore} stores it in the
 * protobuf text format, so its field names are part of the disk format.
 */
class RollbackFormatTest {
  @Test
  void roundTripsEveryField() throws IOException {
    String stored =
        """
        name: "epoch-1-group"
        node: "n1"
        epoch: 1
        new_epoch: 2
        index: 30
        written_ms: 1798308340682
        operations: 3
        keys: 4
        replayed: true
        file: "epoch-1-group.jsonl"
        incomplete: true
        documents: 5
        collections: 6
        last_term: 8
        last_index: 38
        term: 7
        first_change: 9
        format: 6
        """;
    assertEquals(
        stored, TextFormat.printer().printToString(TextFormat.parse(stored, Rollback.class)));
  }
}
