package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.document.SearchIndex;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the limits on the number of collections, and on the size of a list of them. */
class CollectionLimitTest {
  @TempDir Path directory;

  @Test
  void refusesMoreThanTenThousandCollectionsEvenAfterARestart() {
    try (var engine = Engine.open(directory, StoreOptions.SMALL)) {
      for (int i = 0; i < 10_000; i++) {
        assertTrue(create(engine, "c" + i, List.of()).hasCollection());
      }
      assertIsFull(engine, "c0");
      engine.flush();
    }
    try (var engine = Engine.open(directory, StoreOptions.SMALL)) {
      assertIsFull(engine, "c1");
    }
  }

  private static void assertIsFull(Engine engine, String existing) {
    assertEquals(ErrorCode.REFUSED, create(engine, "extra", List.of()).getRejected().getCode());
    assertEquals(
        ErrorCode.ALREADY_EXISTS, create(engine, existing, List.of()).getRejected().getCode());
    apply(engine, TestOperations.dropCollection(existing));
    apply(engine, TestOperations.dropCollection(existing));
    assertTrue(create(engine, existing + "-new", List.of()).hasCollection());
    assertEquals(ErrorCode.REFUSED, create(engine, "extra", List.of()).getRejected().getCode());
  }

  @Test
  void listsLargeDefinitionsInPagesOfBoundedSize() {
    var fields = IntStream.range(0, 16).mapToObj(i -> "f".repeat(250) + i).toList();
    try (var engine = Engine.open(directory, StoreOptions.SMALL)) {
      for (int i = 0; i < 600; i++) {
        create(engine, "c" + i, fields);
      }
      try (var view = engine.view()) {
        var request = ListCollections.newBuilder();
        int listed = 0;
        do {
          var page = view.collections(request.build(), SearchIndex.NONE);
          assertTrue(page.getSerializedSize() < 2 << 20, page.getSerializedSize() + " bytes");
          listed += page.getCollectionsCount();
          request.setPage(page.getNextPage());
        } while (!request.getPage().isEmpty());
        assertEquals(600, listed);
      }
    }
  }

  private static OperationResult create(Engine engine, String name, List<String> fields) {
    var options =
        Collection.newBuilder().setName(name).addAllIndexes(fields).addAllTextFields(fields);
    return apply(engine, TestOperations.createCollection(options.build()));
  }

  private static OperationResult apply(Engine engine, Command command) {
    long index = Math.max(0, engine.applied().index()) + 1;
    var entry = new Entry(index, index, List.of(ProposedCommand.of(command)));
    return engine.apply(1, index, entry).getFirst().result();
  }
}
