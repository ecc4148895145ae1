package io.quorate.server.storage.index;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.Engine;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.server.TestOperations;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.storage.disk.TestDisks;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a search of a Lucene index regularly lets its caller stop it. */
class SearchCancellationTest {
  private static final int DOCUMENTS = 5_000;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void stopsWithTheCallersException(boolean isText, @TempDir Path directory) {
    var options = Collection.newBuilder().setName("c");
    var request = SearchDocuments.newBuilder().setCollection("c").setLimit(1);
    if (isText) {
      options.addTextFields("body");
      request.setText("word");
    } else {
      options.setDimension(2).setMetric(DistanceMetric.EUCLIDEAN);
      request.addVector(10.5f).addVector(10.5f).setCandidates(550);
    }
    try (var engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL)) {
      fill(engine, options.build());
      var state = new LocalState(Runnable::run);
      state.onOpened(engine);
      try (var indexes =
              new SearchIndexes(
                  directory, state, () -> TestDisks.EMPTY, FileDescriptorBudget.create(), _ -> {});
          var view = engine.view()) {
        await()
            .atMost(Duration.ofMinutes(1))
            .ignoreExceptions()
            .until(
                () -> view.search(request.build(), indexes.of(1), () -> {}).getExact() == isText);
        var canceled = new CancellationException();
        var remaining = new AtomicInteger(isText ? DOCUMENTS / 300 : 2);
        Runnable pause =
            () -> {
              if (remaining.decrementAndGet() == 0) throw canceled;
            };
        assertSame(
            canceled,
            assertThrows(
                CancellationException.class,
                () -> view.search(request.build(), indexes.of(1), pause)));
      }
    }
  }

  private static void fill(Engine engine, Collection options) {
    IndexedVectorsTest.apply(engine, TestOperations.createCollection(options));
    var random = new Random(1);
    for (int from = 0; from < DOCUMENTS; from += 1_000) {
      var documents =
          IntStream.range(from, from + 1_000)
              .mapToObj(i -> {
                var document = Document.newBuilder().setId("d" + i);
                random
                    .doubles(options.getDimension())
                    .forEach(x -> document.addVector((float) (x + 10)));
                var field = document.getMetadataBuilder().addFieldsBuilder();
                field.setName("body").getValueBuilder().setText("word");
                return document.build();
              })
              .toList();
      IndexedVectorsTest.apply(
          engine, TestOperations.putDocuments("c", documents, TestOperations.NONE));
    }
  }
}
