package io.quorate.command;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.quorate.proto.internal.v1.LogCommand;
import io.quorate.proto.internal.v1.LogEntry;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Transaction;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CodecTest {
  private static final Bytes KEY = Bytes.utf8("key");
  private static final Bytes VALUE = Bytes.wrap(new byte[] {0, -1, 1});
  private static final KeyValue RECORD = new KeyValue(KEY, VALUE, 3, 6, 7, 8, 9);

  private static final Collection COLLECTION =
      Collection.newBuilder().setName("docs").setDimension(2).addIndexes("year").build();
  private static final Document DOCUMENT =
      Document.newBuilder()
          .setId("id")
          .setMetadata(Fields.newBuilder().addFields(Field.newBuilder().setName("year")))
          .addVector(1)
          .addVector(2)
          .build();
  private static final DocumentOperation.Delete DELETE =
      new DocumentOperation.Delete(
          "docs", List.of("id"), Precondition.NONE, DOCUMENT.getMetadata());

  private static final List<Command> COMMANDS =
      List.of(
          new KvOperation.Put(KEY, VALUE),
          new KvOperation.Put(KEY, Bytes.EMPTY, Precondition.ABSENT, 9, true),
          new KvOperation.Put(KEY, VALUE, new Precondition(false, 2, 3), 0, false),
          new KvOperation.Delete(KEY),
          new KvOperation.Delete(KEY, Precondition.version(4), true),
          new KvOperation.DeleteRange(Bytes.EMPTY, Bytes.EMPTY, 1000),
          new KvOperation.DeleteRange(KEY, KEY.prefixEnd(), 1),
          new KvOperation.Transaction(
              List.of(
                  new Compare(KEY, Compare.Target.VERSION, Compare.Relation.EQUAL, 0, null),
                  new Compare(
                      KEY, Compare.Target.CREATE_REVISION, Compare.Relation.NOT_EQUAL, 1, null),
                  new Compare(KEY, Compare.Target.REVISION, Compare.Relation.LESS, 2, null),
                  new Compare(KEY, Compare.Target.LEASE, Compare.Relation.GREATER, 3, null),
                  new Compare(KEY, Compare.Target.EXISTS, Compare.Relation.EQUAL, 1, null),
                  new Compare(KEY, Compare.Target.EXISTS, Compare.Relation.EQUAL, 0, null),
                  new Compare(KEY, Compare.Target.VALUE, Compare.Relation.EQUAL, 0, Bytes.EMPTY)),
              List.of(new KvOperation.Put(KEY, VALUE), new KvOperation.Get(KEY)),
              List.of(
                  new KvOperation.Delete(KEY), new KvOperation.DeleteRange(KEY, Bytes.EMPTY, 7))),
          new KvOperation.Transaction(
              List.of(
                  new Compare(
                      "docs", KEY, Compare.Target.VERSION, Compare.Relation.EQUAL, 2, null)),
              List.of(new DocumentOperation.Put("docs", List.of(DOCUMENT), Precondition.NONE)),
              List.of(DELETE)),
          new DocumentOperation.CreateCollection(COLLECTION),
          new DocumentOperation.DropCollection("docs"),
          new DocumentOperation.Put("docs", List.of(DOCUMENT), Precondition.ABSENT),
          DELETE,
          new DocumentOperation.Update(
              "docs",
              List.of("id"),
              DOCUMENT.getMetadata(),
              List.of("x.y"),
              Precondition.version(2)),
          new DocumentOperation.AlterCollection("docs", List.of("a"), List.of("b"), null),
          new DocumentOperation.AlterCollection(
              "docs", List.of(), List.of(), EmbedderConfig.getDefaultInstance()),
          new Command.DeleteDropped(7),
          new Command.MaintainIndexes(7),
          new LeaseOperation.Grant(0, 1_000),
          new LeaseOperation.KeepAlive(Long.MAX_VALUE),
          new LeaseOperation.Revoke(1),
          new SessionOperation.Open("café"),
          new SessionOperation.Close(1),
          new SessionOperation.Resolve(1, 2),
          new Command.ExpireLeases(5),
          new Command.ExpireKeys(5),
          new KvOperation.Put(KEY, VALUE, Precondition.revision(4), 0, false, 250),
          new Command.ExpireSessions(6),
          new Command.ExpireIdempotencyKeys(8),
          new Command.RegisterNode("id", "name", "g:1", "r:2", "h:3", "0.1.0", "learner", true),
          new Command.ForgetNode("id", true),
          new Command.RecordElection(
              1, 2, "a", "b", "timeout", "why", -1, 5, 6, ElectionDetails.NONE),
          new Command.RecordElection(
              1, 2, "a", "b", "timeout", "why", -1, 5, 6, new ElectionDetails("gc", 2, 0, 3, true)),
          new Command.DigestMark(),
          new Command.ChangeAuth(AuthChange.newBuilder().setSetEnabled(false).build()),
          new Command.Configure(1, 2, 3, 4, 5, 6, true),
          new Command.Noop(),
          new Command.SetReplicas(new ReplicaSet("a", Set.of("a", "b"), 2, "semi-sync", 1, true)));

  private static final List<Result> RESULTS =
      List.of(
          new Result.PutDone(1, 3, null),
          new Result.PutDone(1, 3, RECORD),
          new Result.Deleted(false, null),
          new Result.Deleted(true, RECORD),
          new Result.RangeDeleted(3, true, KEY),
          new Result.RangeDeleted(0, false, Bytes.EMPTY),
          new Result.TransactionDone(
              true, List.of(new Result.Found(null), new Result.Found(RECORD))),
          new Result.LeaseDone(1, 2, 3, 4, true, true),
          new Result.SessionOpened(1, 2),
          new Result.Resolved(false, null, 0, 0),
          new Result.Resolved(true, new Result.Deleted(true, null), 8, 9),
          new Result.CollectionDone(COLLECTION.toBuilder().setDocuments(3).build()),
          new Result.DocumentsPut(List.of(1L, 2L)),
          new Result.DocumentsUpdated(List.of(2L, 3L)),
          new Result.DocumentsDeleted(2),
          new Result.Done());

  @Test
  void roundTripsEveryCommand() {
    var entry = new Entry(10, 20, COMMANDS.stream().map(ProposedCommand::of).toList());
    assertEquals(entry, EntryCodec.decode(EntryCodec.encode(entry)));
    concreteTypes(Command.class)
        .forEach(
            kind ->
                assertTrue(
                    COMMANDS.stream().anyMatch(kind::isInstance),
                    kind + " has no example in COMMANDS"));
  }

  private static Stream<Class<?>> concreteTypes(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(CodecTest::concreteTypes)
        : Stream.of(type);
  }

  @Test
  void roundTripsSessionFields() {
    var entry = new Entry(1, 2, List.of(new ProposedCommand(7, 9, 8, new Command.Noop())));
    assertEquals(entry, EntryCodec.decode(EntryCodec.encode(entry)));
  }

  @Test
  void writesCanonicalOperationsToTheLogUnchanged() {
    for (Command command : COMMANDS) {
      if (command instanceof Command.Operation operation) {
        Operation wire = OperationCodec.encode(operation);
        boolean plainPut = operation instanceof KvOperation.Put put && put.precondition().isNone();
        assertEquals(plainPut, OperationCodec.isCanonical(wire), wire + " is canonical");
        var preEncoded =
            new Entry(
                1, 2, List.of(new ProposedCommand(7, 9, 8, operation, plainPut ? wire : null)));
        var plain = new Entry(1, 2, List.of(new ProposedCommand(7, 9, 8, operation)));
        assertArrayEquals(EntryCodec.encode(plain), EntryCodec.encode(preEncoded));
      }
    }
  }

  @Test
  void operationWithUnknownFieldsIsNotCanonical() {
    var put = OperationCodec.encode(new KvOperation.Put(KEY, VALUE)).getPut();
    var newer =
        UnknownFieldSet.newBuilder()
            .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    assertFalse(
        OperationCodec.isCanonical(
            Operation.newBuilder().setPut(put).setUnknownFields(newer).build()));
    assertFalse(
        OperationCodec.isCanonical(
            Operation.newBuilder().setPut(put.toBuilder().setUnknownFields(newer)).build()));
  }

  @Test
  void roundTripsEveryResult() {
    for (Result result : RESULTS) {
      assertEquals(result, ResultCodec.decode(ResultCodec.encode(result)));
    }
    for (Result.Reason reason : Result.Reason.values()) {
      var rejected = new Result.Rejected(reason, "text", 5);
      assertEquals(rejected, ResultCodec.decode(ResultCodec.encode(rejected)));
    }
  }

  @Test
  void encodesEntriesDeterministically() {
    var entry = new Entry(10, 20, COMMANDS.stream().map(ProposedCommand::of).toList());
    assertArrayEquals(
        EntryCodec.encode(entry), EntryCodec.encode(EntryCodec.decode(EntryCodec.encode(entry))));
  }

  @Test
  void rejectsAnUnknownEntryVersionAndReportsIt() {
    byte[] newer = LogEntry.newBuilder().setVersion(99).build().toByteArray();
    var error = assertThrows(UnknownEntryVersionException.class, () -> EntryCodec.decode(newer));
    assertEquals(99, error.found());
    assertEquals(Entry.VERSION, error.supported());
    assertTrue(
        error
            .toString()
            .contains(
                "log entry has version 99, but this node supports versions up to " + Entry.VERSION),
        error.toString());
  }

  @Test
  void rejectsEmptyAndMalformedMessages() {
    var empty =
        LogEntry.newBuilder().setVersion(1).addCommands(LogCommand.getDefaultInstance()).build();
    assertThrows(InvalidCommandException.class, () -> EntryCodec.decode(empty.toByteArray()));
    assertThrows(
        InvalidCommandException.class, () -> OperationCodec.decode(Operation.getDefaultInstance()));
    assertThrows(
        InvalidCommandException.class,
        () -> ResultCodec.decode(OperationResult.getDefaultInstance()));
    var step = Transaction.newBuilder().addThen(Operation.getDefaultInstance());
    var compare = Transaction.newBuilder();
    compare.addComparesBuilder().setKey(KeyValueCodec.wire(KEY));
    for (var transaction : List.of(step, compare)) {
      var operation = Operation.newBuilder().setTransaction(transaction).build();
      assertThrows(InvalidCommandException.class, () -> OperationCodec.decode(operation));
    }
    assertThrows(InvalidCommandException.class, () -> EntryCodec.decode(new byte[] {1, 2, 3}));
  }

  @Test
  void deleteRangeWithoutLimitUsesTheMaximum() {
    var wire = Operation.newBuilder();
    wire.getDeleteRangeBuilder().setStart(KeyValueCodec.wire(KEY));
    assertEquals(
        new KvOperation.DeleteRange(KEY, Bytes.EMPTY, 1000), OperationCodec.decode(wire.build()));
  }

  @Test
  void limitsAnEntryTo4096Commands() {
    ProposedCommand noop = ProposedCommand.of(new Command.Noop());
    assertEquals(4096, new Entry(1, 1, Collections.nCopies(4096, noop)).commands().size());
    assertThrows(TooLargeException.class, () -> new Entry(1, 1, Collections.nCopies(4097, noop)));
  }
}
