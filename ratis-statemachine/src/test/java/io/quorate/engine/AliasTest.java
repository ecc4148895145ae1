package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests aliases, fences and the conditions of writes in the engine. */
class AliasTest {
  private static final String PUT =
      "put_documents { collection: 'a' documents { id: 'd' vector: 1 } }";
  private static final String VIA_ALIAS = " conditions { alias: 'x' collection: 'a' }";

  @AutoClose private final Engine engine;
  private long term = 1;
  private long timeMs = 1000;

  AliasTest(@TempDir Path directory) {
    engine = Engine.open(directory, StoreOptions.SMALL);
    for (String name : List.of("a", "b")) {
      accept("create_collection { collection { name: '" + name + "' dimension: 1 } }");
    }
    accept("set_alias { alias: 'x' collection: 'a' }");
  }

  private static Command.ClientOperation parse(String operation) {
    try {
      return new Command.ClientOperation(TextFormat.parse(operation, Operation.class));
    } catch (TextFormat.ParseException e) {
      throw new AssertionError(e);
    }
  }

  private OperationResult apply(int version, ProposedCommand command) {
    long index = Math.max(0, engine.applied().index()) + 1;
    var entry = new Entry(version, timeMs, timeMs, List.of(command), false, 0);
    return engine.apply(term, index, entry).getFirst().result();
  }

  private OperationResult accept(String operation) {
    OperationResult result = apply(Entry.VERSION, ProposedCommand.of(parse(operation)));
    assertFalse(result.hasRejected(), result::toString);
    return result;
  }

  private void reject(ErrorCode code, String text, String operation) {
    var rejected = apply(Entry.VERSION, ProposedCommand.of(parse(operation))).getRejected();
    assertEquals(code, rejected.getCode(), rejected::toString);
    assertTrue(rejected.getMessage().contains(text), rejected::toString);
  }

  private long fence() {
    return accept("fence_collection { name: 'a' ttl_ms: 100 }").getCollection().getFence();
  }

  @Test
  void aPutMayGiveTheVersionsOfItsDocuments() {
    String copy = PUT.replace("} }", "} versions: %s }");
    assertEquals(3, parse(copy.formatted("7")).minEntryVersion());
    assertEquals(
        3, parse("transaction { then { " + copy.formatted("7") + " } }").minEntryVersion());
    assertEquals(7, accept(copy.formatted("7")).getPutDocuments().getVersions(0));
    assertEquals(8, accept(PUT).getPutDocuments().getVersions(0));
    for (String invalid : List.of("0", "[1, 2]", "9007199254740993", "18446744073709551615")) {
      assertThrows(InvalidCommandException.class, () -> parse(copy.formatted(invalid)));
    }
  }

  @Test
  void aWriteMustNameTheCollectionOfItsAlias() {
    accept(PUT + VIA_ALIAS);
    reject(ErrorCode.UNAVAILABLE, "x", PUT.replace("'a'", "'x'"));
    reject(
        ErrorCode.UNAVAILABLE,
        "x",
        "transaction { compares { document { collection: 'x' compare { key: 'd' exists: false } } }"
            + " }");
    reject(ErrorCode.UNAVAILABLE, "x", "set_alias { alias: 'x' collection: 'b' }");
    assertEquals(
        "a",
        accept("set_alias { alias: 'x' collection: 'b' }" + VIA_ALIAS)
            .getCollection()
            .getPrevious());
    reject(ErrorCode.UNAVAILABLE, "x", PUT + VIA_ALIAS);
  }

  @Test
  void aliasesAndCollectionsShareTheirNamesAndHaveLimits() {
    reject(ErrorCode.ALREADY_EXISTS, "alias", "create_collection { collection { name: 'x' } }");
    reject(ErrorCode.ALREADY_EXISTS, "is a collection", "set_alias { alias: 'b' collection: 'a' }");
    reject(ErrorCode.REFUSED, "is an alias", "set_alias { alias: 'y' collection: 'x' }");
    reject(ErrorCode.NOT_FOUND, "c", "set_alias { alias: 'y' collection: 'c' }");
    reject(ErrorCode.NOT_FOUND, "y", "set_alias { alias: 'y' drop: true }");
    for (int i = 1; i < Limits.COLLECTION_ALIASES; i++) {
      accept("set_alias { alias: 'x" + i + "' collection: 'a' }");
    }
    reject(ErrorCode.REFUSED, "16 aliases", "set_alias { alias: 'y' collection: 'a' }");
  }

  @Test
  void aFencedWriteCanBeRepeatedWithItsSequenceNumberOnceTheFenceHasEnded() {
    long session = accept("open_session {}").getSession().getSessionId();
    var put = new ProposedCommand(session, 1, 0, parse(PUT));
    fence();
    assertEquals(ErrorCode.UNAVAILABLE, apply(Entry.VERSION, put).getRejected().getCode());
    reject(
        ErrorCode.UNAVAILABLE,
        "paused",
        "transaction { then { put { key: 'k' } } then { delete_documents { collection: 'a' ids: 'd'"
            + " } } }");
    reject(
        ErrorCode.UNAVAILABLE,
        "paused",
        "update_documents { collection: 'a' ids: 'd' unset: 'f' }");
    assertFalse(accept("get { key: 'k' }").getGet().getFound());
    timeMs += 100;
    assertTrue(apply(Entry.VERSION, put).hasPutDocuments());

    fence();
    assertEquals(List.of(1L), apply(Entry.VERSION, put).getPutDocuments().getVersionsList());
    term++;
    accept(PUT);
  }

  @Test
  void aSwitchNeedsItsFenceAllChangesAndAnUnalteredCopy() {
    long target = accept("alter_collection { name: 'b' candidates: 0 }").getRevision();
    accept(PUT);
    long copied = accept("update_documents { collection: 'a' ids: 'd' unset: 'f' }").getRevision();
    String set =
        "set_alias { alias: 'x' collection: 'b' copy { fence: %d copied_revision: %d"
            + " target_revision: %d } }"
            + VIA_ALIAS;
    long replaced = fence();
    long fence = fence();
    reject(ErrorCode.PRECONDITION_FAILED, "has ended", set.formatted(replaced, copied, target));
    reject(ErrorCode.PRECONDITION_FAILED, "copied only", set.formatted(fence, copied - 1, target));
    reject(ErrorCode.PRECONDITION_FAILED, "altered", set.formatted(fence, copied, target - 1));
    timeMs += 100;
    reject(ErrorCode.PRECONDITION_FAILED, "has ended", set.formatted(fence, copied, target));

    accept(set.formatted(fence(), copied, target));

    assertEquals("b", engine.alias("x").orElseThrow().collection());
    accept(PUT);
  }

  @Test
  void onlyItsUrlIdentifiesAnUnnamedModel() {
    String alter = "alter_collection { name: 'a' embedder { url: 'http://%s/v1' } }";
    accept(alter.formatted("one"));
    accept(PUT);
    accept(alter.formatted("one"));
    reject(ErrorCode.REFUSED, "reindex", alter.formatted("two"));
    // An entry of an earlier release must have the result that it had then.
    assertTrue(apply(2, ProposedCommand.of(parse(alter.formatted("two")))).hasCollection());
    accept("delete_documents { collection: 'a' ids: 'd' }");
    accept(alter.formatted("three"));
  }
}
