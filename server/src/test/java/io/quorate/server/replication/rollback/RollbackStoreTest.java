package io.quorate.server.replication.rollback;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.Rollback;
import io.quorate.proto.v1.RolledBackRecord;
import io.quorate.server.TestOperations;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RollbackStoreTest {
  @Test
  void recordsAreTheSameIfTheyAreCollectedInParts(@TempDir Path directory) throws IOException {
    try (Engine engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL)) {
      for (int i = 1; i <= 300; i++) {
        var put = TestOperations.put(Bytes.utf8("k" + i % 100), Bytes.utf8("v" + i));
        engine.apply(1, i, new Entry(i, i, List.of(ProposedCommand.of(put))));
      }
      try (StateView view = engine.view()) {
        var whole = records(view, directory, Long.MAX_VALUE);
        assertEquals(100, whole.size());
        assertEquals(whole, records(view, directory, 10_000));
      }
    }
  }

  private static Multiset<RolledBackRecord> records(StateView view, Path directory, long partBytes)
      throws IOException {
    var changes = new RolledBackChanges(view, 1, _ -> true, partBytes);
    changes.collect(directory.resolve("changes"));
    changes.writeRecords(directory.resolve("keys"));
    Multiset<RolledBackRecord> records = HashMultiset.create();
    try (var in = Files.newInputStream(directory.resolve("keys"))) {
      while (in.available() > 0) {
        records.add(RolledBackRecord.parseDelimitedFrom(in));
      }
    }
    assertEquals(records.size(), changes.keys());
    return records;
  }

  @Test
  void aDamagedEarlierOrNewerRollbackIsSkippedAndDoesNotHideTheOthers(@TempDir Path directory)
      throws IOException {
    Files.writeString(directory.resolve("epoch-1-a.txt"), "name: \"epoch-");
    Files.writeString(directory.resolve("epoch-2-b.txt"), "name: \"epoch-2-b\"");
    Files.writeString(
        directory.resolve("epoch-3-c.txt"), "name: \"epoch-3-c\" format: " + RollbackStore.FORMAT);
    Files.writeString(
        directory.resolve("epoch-4-d.txt"),
        "name: \"epoch-4-d\" format: " + (RollbackStore.FORMAT + 1));
    var listed = new RollbackStore(directory, "n1").list();
    assertEquals(
        List.of("epoch-3-c"), listed.getRollbacksList().stream().map(Rollback::getName).toList());
  }
}
