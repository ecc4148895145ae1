package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.TestOperations;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.store.NotCachedException;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CachedViewTest {
  private static final Bytes KEY = Bytes.utf8("k");

  @TempDir Path directory;
  private Engine engine;

  @BeforeEach
  void open() {
    engine = Engine.open(directory, StoreOptions.SMALL);
    engine.apply(1, 1, put("old"));
    assertNotCached(engine.cachedView());
    readFromSnapshot();
  }

  @AfterEach
  void close() {
    engine.close();
  }

  @Test
  void servesARecordThatHasBeenReadWithoutASnapshot() {
    try (StateView view = engine.cachedView()) {
      assertEquals(Bytes.utf8("old"), view.get(KEY).orElseThrow().value());
      assertEquals(0, engine.openViews());
    }
  }

  @Test
  void servesNoValueOfAnotherIndex() {
    StateView before = engine.cachedView();
    engine.apply(1, 2, put("new"));
    assertNotCached(engine.cachedView());
    readFromSnapshot();
    assertNotCached(before);
  }

  @Test
  void doesNotMissAWriteWhoseResultHasBeenReported() {
    engine.apply(1, 2, put("new"), _ -> assertNotCached(engine.cachedView()));
  }

  private void readFromSnapshot() {
    try (StateView view = engine.view()) {
      var _ = view.get(KEY);
    }
  }

  private static void assertNotCached(StateView view) {
    assertThrows(NotCachedException.class, () -> view.get(KEY));
  }

  private static Entry put(String value) {
    return new Entry(1, 1, List.of(ProposedCommand.of(TestOperations.put(KEY, Bytes.utf8(value)))));
  }
}
