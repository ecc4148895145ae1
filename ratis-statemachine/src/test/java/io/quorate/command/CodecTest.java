package io.quorate.command;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.command.Command.ClientOperation;
import io.quorate.proto.internal.v1.LogCommand;
import io.quorate.proto.internal.v1.LogEntry;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Compare.TargetCase;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Relation;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CodecTest {
  private static final Bytes KEY = Bytes.utf8("key");
  private static final Bytes VALUE = Bytes.wrap(new byte[] {0, -1, 1});

  private static final Collection COLLECTION =
      Collection.newBuilder().setName("docs").setDimension(2).addIndexes("year").build();
  private static final Document DOCUMENT =
      Document.newBuilder()
          .setId("id")
          .setMetadata(Fields.newBuilder().addFields(Field.newBuilder().setName("year")))
          .addVector(1)
          .addVector(2)
          .build();
  private static final ClientOperation DELETE =
      TestOperations.deleteDocuments(
          "docs", List.of("id"), TestOperations.NONE, DOCUMENT.getMetadata());

  static final List<Command> COMMANDS =
      List.of(
          TestOperations.get(KEY),
          TestOperations.of(it -> it.getGetRangeBuilder().setLimit(1).setDescending(true)),
          TestOperations.of(
              it -> it.getDeleteRangeBuilder().setComplete(true).setReturnPrevious(true)),
          TestOperations.of(it ->
              it.getPutBuilder().setKey(KEY.toByteString()).setKeepValue(true).setKeepLease(true)),
          TestOperations.of(it ->
              it.getTransactionBuilder()
                  .addThenBuilder()
                  .getTransactionBuilder()
                  .addComparesBuilder()
                  .setEnd(KEY.toByteString())
                  .setVersion(1)),
          TestOperations.put(KEY, VALUE),
          TestOperations.put(KEY, Bytes.EMPTY, TestOperations.ABSENT, 9, true),
          TestOperations.put(KEY, VALUE, TestOperations.precondition(false, 2, 3), 0, false),
          TestOperations.delete(KEY),
          TestOperations.delete(KEY, TestOperations.ifVersion(4), true),
          TestOperations.deleteRange(Bytes.EMPTY, Bytes.EMPTY, 1000),
          TestOperations.deleteRange(KEY, KEY.prefixEnd(), 1),
          TestOperations.transaction(
              List.of(
                  TestOperations.compare(KEY, TargetCase.VERSION, Relation.EQUAL, 0, null),
                  TestOperations.compare(
                      KEY, TargetCase.CREATE_REVISION, Relation.NOT_EQUAL, 1, null),
                  TestOperations.compare(KEY, TargetCase.REVISION, Relation.LESS, 2, null),
                  TestOperations.compare(KEY, TargetCase.LEASE_ID, Relation.GREATER, 3, null),
                  TestOperations.compare(KEY, TargetCase.EXISTS, Relation.EQUAL, 1, null),
                  TestOperations.compare(KEY, TargetCase.EXISTS, Relation.EQUAL, 0, null),
                  TestOperations.compare(KEY, TargetCase.VALUE, Relation.EQUAL, 0, Bytes.EMPTY)),
              List.of(TestOperations.put(KEY, VALUE), TestOperations.get(KEY)),
              List.of(TestOperations.delete(KEY), TestOperations.deleteRange(KEY, Bytes.EMPTY, 7))),
          TestOperations.transaction(
              List.of(
                  TestOperations.compare("docs", KEY, TargetCase.VERSION, Relation.EQUAL, 2, null)),
              List.of(TestOperations.putDocuments("docs", List.of(DOCUMENT), TestOperations.NONE)),
              List.of(DELETE)),
          TestOperations.createCollection(COLLECTION),
          TestOperations.dropCollection("docs"),
          TestOperations.of(it -> it.getFenceCollectionBuilder().setName("docs").setTtlMs(1000)),
          TestOperations.of(it -> {
            it.getSetAliasBuilder()
                .setAlias("a")
                .setCollection("copy")
                .getCopyBuilder()
                .setFence(1);
            it.addConditionsBuilder().setAlias("a").setCollection("docs");
          }),
          TestOperations.putDocuments("docs", List.of(DOCUMENT), TestOperations.ABSENT),
          DELETE,
          TestOperations.updateDocuments(
              "docs",
              List.of("id"),
              DOCUMENT.getMetadata(),
              List.of("x.y"),
              TestOperations.ifVersion(2)),
          TestOperations.alterCollection("docs", List.of("a"), List.of("b"), null),
          TestOperations.alterCollection(
              "docs", List.of(), List.of(), EmbedderConfig.getDefaultInstance()),
          new Command.DeleteDropped(7),
          new Command.MaintainIndexes(7),
          TestOperations.grantLease(0, 1_000),
          TestOperations.keepAlive(Long.MAX_VALUE),
          TestOperations.revokeLease(1),
          TestOperations.openSession("café"),
          TestOperations.closeSession(1),
          TestOperations.resolve(1, 2),
          new Command.ExpireLeases(5),
          new Command.ExpireKeys(5),
          TestOperations.put(KEY, VALUE, TestOperations.ifRevision(4), 0, false, 250),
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
          new Command.Configure(1, 2, 3, 4, 5, 6, true, false, true),
          new Command.Configure(1, 2, 3, 4, 5, 6, false, true, false),
          TestOperations.of(it -> it.getCompactBuilder().setRevision(7)),
          new Command.Noop(),
          new Command.SetReplicas(new ReplicaSet("a", Set.of("a", "b"), 2, "semi-sync", 1, true)));

  @Test
  void roundTripsEveryCommand() {
    var entry = new Entry(10, 20, COMMANDS.stream().map(ProposedCommand::of).toList());
    assertEquals(entry, EntryCodec.decode(EntryCodec.encode(entry)));
    concreteTypes(Command.class)
        .forEach(kind ->
            assertTrue(
                COMMANDS.stream().anyMatch(kind::isInstance),
                kind + " has no example in COMMANDS"));
    assertEquals(
        EnumSet.allOf(Operation.KindCase.class),
        entry.commands().stream()
            .map(it -> it.operation().getKindCase())
            .collect(Collectors.toSet()),
        "operations with an example in COMMANDS");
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
    assertThrows(InvalidCommandException.class, () -> EntryCodec.decode(new byte[] {1, 2, 3}));
  }

  @Test
  void limitsAnEntryTo4096Commands() {
    ProposedCommand noop = ProposedCommand.of(new Command.Noop());
    assertEquals(4096, new Entry(1, 1, Collections.nCopies(4096, noop)).commands().size());
    assertThrows(TooLargeException.class, () -> new Entry(1, 1, Collections.nCopies(4097, noop)));
  }
}
