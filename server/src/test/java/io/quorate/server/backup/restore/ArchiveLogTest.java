package io.quorate.server.backup.restore;

import static io.quorate.server.backup.restore.ScriptedArchive.tick;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Requester;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.server.TestOperations;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.ArchiveLog.Query;
import io.quorate.server.backup.restore.ScriptedArchive.Mark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveLogTest {
  private static final Bytes KEY = Bytes.utf8("k");

  @TempDir Path temp;
  private BackupStore store;
  private ScriptedArchive cluster;

  @BeforeEach
  void start() throws Exception {
    store = BackupStore.open(temp.resolve("repository").toString(), null, ProgressListener.NONE);
    cluster = new ScriptedArchive(temp, store);
    cluster.backup();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void findsEveryWayInWhichAKeyChanges() throws Exception {
    var range = TestOperations.deleteRange(Bytes.utf8("j"), Bytes.utf8("l"), 10);
    cluster.put("k");
    cluster.write(TestOperations.put(Bytes.utf8("k2"), KEY), range);
    cluster.write(range, TestOperations.delete(KEY));
    cluster.archive();
    cluster.backup();
    cluster.write(
        TestOperations.transaction(
            List.of(), List.of(TestOperations.put(KEY, KEY)), List.of(range)));
    cluster.write(
        TestOperations.grantLease(7, 60_000),
        TestOperations.put(KEY, KEY, TestOperations.NONE, 7, false));
    cluster.advanceClusterTime(61_000);
    cluster.write(new Command.ExpireLeases(10));
    cluster.archive();

    assertEquals(
        List.of(
            "2 put: put k",
            "3 delete-range: delete k",
            "5 transaction: put k",
            "6 put: put k",
            "7 expire-leases: expire k"),
        rows(new ChangeFilter("", KEY, false)));
    assertEquals(
        List.of("3 put: put k2", "3 delete-range: delete k", "3 delete-range: delete k2"),
        rows(new Query(null, 3L, 0, Long.MAX_VALUE)));
    assertEquals(1, read(new Query(null, 4L, 0, Long.MAX_VALUE)).size());
    assertThrows(RequestException.class, () -> read(new Query(null, 8L, 0, Long.MAX_VALUE)));
  }

  @Test
  void findsTheDropOfADocumentsCollection() throws Exception {
    var document = Document.newBuilder().addVector(1);
    cluster.write(
        TestOperations.createCollection(
            Collection.newBuilder().setName("c").setDimension(1).build()),
        TestOperations.putDocuments(
            "c",
            List.of(document.setId("k").build(), document.setId("other").build()),
            TestOperations.NONE));
    cluster.put("k");
    cluster.write(TestOperations.dropCollection("c"));
    cluster.archive();
    assertEquals(
        List.of("2 put-documents: put k", "4 drop-collection: drop "),
        rows(new ChangeFilter("c", KEY, false)));
  }

  @Test
  void showsUpdatesAndChangesToACollection() throws Exception {
    cluster.write(
        TestOperations.createCollection(Collection.newBuilder().setName("c").build()),
        TestOperations.putDocuments(
            "c", List.of(Document.newBuilder().setId("k").build()), TestOperations.NONE));
    cluster.write(
        TestOperations.updateDocuments(
            "c", List.of("k"), Fields.getDefaultInstance(), List.of("n"), TestOperations.NONE),
        TestOperations.alterCollection("c", List.of("n"), List.of(), null));
    cluster.archive();
    assertEquals(
        List.of(
            "2 create-collection: create ",
            "2 put-documents: put k",
            "3 update-documents: put k",
            "3 alter-collection: alter "),
        rows(new ChangeFilter("c", Bytes.EMPTY, true)));
  }

  @Test
  void showsTheOwnerOfTheSessionButNoValues() throws Exception {
    var open = ProposedCommand.of(TestOperations.openSession("app", 9));
    cluster.write(tick(), List.of(open.by(Requester.of("alice", false))));
    var put = TestOperations.put(KEY, Bytes.utf8("secret"));
    cluster.write(tick(), List.of(new ProposedCommand(9, 1, 0, put)));
    cluster.archive();
    List<LoggedEntry> entries = read(new Query(null, null, 0, Long.MAX_VALUE));
    assertEquals("alice", entries.getFirst().operations().getFirst().user());
    assertFalse(entries.toString().contains("secret"), entries::toString);
  }

  @Test
  void limitsTheTimeAndReportsGaps() throws Exception {
    Mark from = cluster.put("a");
    cluster.put("b");
    cluster.archive();
    cluster.put("c");
    cluster.put("d");
    cluster.skip();
    cluster.backup();
    Mark to = cluster.put("e");
    cluster.put("f");
    cluster.archive();
    var query = new Query(null, null, from.time().toEpochMilli(), to.time().toEpochMilli());
    assertEquals(List.of("3 put: put b", "6 put: put e"), rows(query));
    assertEquals(4, ArchiveLog.read(store, query, _ -> {}).getFirst().fromIndex());
  }

  @Test
  void listsADeleteEvenIfTheChangeLogWasDiscarded() throws Exception {
    cluster.put("k");
    cluster.write(new Command.Configure(1, 1, 0, 0, 0, 0));
    cluster.write(TestOperations.delete(KEY));
    cluster.archive();
    var query = new Query(new ChangeFilter("", KEY, false), null, 0, Long.MAX_VALUE);
    assertEquals("delete", read(query).getLast().operations().getFirst().name());
  }

  private List<LoggedEntry> read(Query query) throws IOException {
    List<LoggedEntry> entries = new ArrayList<>();
    ArchiveLog.read(store, query, entries::add);
    return entries;
  }

  private List<String> rows(ChangeFilter filter) throws IOException {
    return rows(new Query(filter, null, 0, Long.MAX_VALUE));
  }

  private List<String> rows(Query query) throws IOException {
    List<String> rows = new ArrayList<>();
    for (LoggedEntry entry : read(query)) {
      for (LoggedEntry.Operation operation : entry.operations()) {
        for (LoggedEntry.Change change : operation.changes()) {
          rows.add(
              "%d %s: %s %s"
                  .formatted(
                      entry.position().index(), operation.name(), change.action(), change.key()));
        }
      }
    }
    return rows;
  }
}
