package io.quorate.server.storage.index;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.server.TestOperations;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.storage.disk.TestDisks;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests full-text search in several languages and scripts. */
class MultilingualSearchTest {
  private static final String COLLECTION = "texts";

  private final Engine engine;
  private final LocalState state = new LocalState(Runnable::run);
  private final SearchIndexes indexes;

  /**
   * Whether background indexing is paused, which forces searches to analyze the documents
   * themselves.
   */
  private volatile boolean indexerPaused = true;

  MultilingualSearchTest(@TempDir Path directory) {
    engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL);
    state.onOpened(engine);
    indexes =
        new SearchIndexes(
            directory,
            state,
            () -> indexerPaused ? TestDisks.FULL : TestDisks.EMPTY,
            FileDescriptorBudget.create(),
            damage -> {
              throw damage;
            });
    create(COLLECTION);
  }

  @AfterEach
  void close() {
    indexes.close();
    engine.close();
  }

  @Test
  void chineseAndJapaneseQueriesFindPartialMatches() {
    put("zh", "这是一个分布式数据库");
    put("ja", "パッケージを管理するツールです");
    assertEquals(List.of("zh"), ids(query("什么是分布式数据库")));
    assertEquals(List.of("ja"), ids(query("管理するツールは何ですか")));
    assertEquals(List.of(), ids(query("什么是分布式数据库").setAllTerms(true)));
    assertEquals(List.of("zh"), ids(query("数据库").setAllTerms(true)));
  }

  @Test
  void adjacentCharactersRankAboveScatteredOnes() {
    put("a-scattered", "据说库存的数量不够");
    put("b-adjacent", "这是一个新的分布式数据库");
    assertEquals("b-adjacent", ids(query("数据库")).getFirst());
    assertEquals(List.of("b-adjacent"), ids(query("\"数据库\"")));
  }

  @Test
  void foldsAndSegmentsEveryScript() {
    var queries =
        List.of(
            List.of("Mu\u0308ller", "Müller"),
            List.of("Ελληνικά", "ελληνικα"),
            List.of("ΟΔΟΣ", "οδος"),
            List.of("ёлка", "елка"),
            List.of("l'ordinateur", "ordinateur"),
            List.of("데이터베이스를", "데이터베이스"),
            List.of("パッケージマネージャ", "パッケージ"),
            List.of("ｶﾞｲﾄﾞ", "ガイド"),
            List.of("การที่ได้ต้องแสดงว่างานดี", "แสดง"));
    queries.forEach(pair -> put(pair.getFirst(), pair.getFirst()));
    Runnable check =
        () ->
            assertAll(
                queries.stream()
                    .map(pair ->
                        () -> {
                          var text = pair.getLast();
                          assertEquals(List.of(pair.getFirst()), ids(query(text)), text);
                        }));
    check.run();
    put("large enough for an index", "filler ".repeat(5_000));
    indexerPaused = false;
    await().atMost(Duration.ofSeconds(30)).until(() -> indexedDocuments() == queries.size() + 1);
    check.run();
  }

  @Test
  void excerptsUseTheAnalyzer() {
    put("el", "Η ΟΔΟΣ είναι");
    put("zh", "这是一个分布式数据库系统");
    assertEquals("Η [ΟΔΟΣ] είναι", excerpt(query("οδος")));
    assertEquals("这是一个分布式[数据库]系统", excerpt(query("数据库")));
  }

  @Test
  void anExcerptOfALongTextWithoutSpacesContinuesAfterTheMatch() {
    put("zh", "数据库" + "很好".repeat(200));
    assertTrue(excerpt(query("数据库")).contains("[数据库]很好"));
  }

  @Test
  void aHybridSearchAcceptsAnyText() {
    put("a", "snail");
    put("b", "fox");
    assertEquals(List.of("a", "b"), hybrid("???"));
    assertEquals("b", hybrid("fox ".repeat(257)).getFirst());
    assertEquals("b", hybrid("fox ".repeat(5000)).getFirst());
  }

  @Test
  void anInchSignOrAnUnpairedQuoteDoesNotStartAPhrase() {
    put("a", "a monitor with HDMI and a stand");
    for (var text :
        List.of("27\" monitor with stand", "\"monitor with stand", "27\" monitor or 32\" TV")) {
      assertEquals(List.of("a"), ids(query(text)), text);
    }
    assertEquals(List.of(), ids(query("27\" \"monitor with stand\"")));
  }

  @Test
  void aCommonWordWeighsLittleInASparseField() {
    for (int i = 0; i < 500; i++) {
      var notes = i < 10 ? new String[] {"This is a copy of the original."} : new String[0];
      put("report" + i, "This is the text of a report on topic" + i + ".", notes);
    }
    put("quorum", "The size of a quorum is half plus one.");
    assertEquals("quorum", ids(query("What is the size of a quorum?")).getFirst());
  }

  @Test
  void aRepeatedWordWeighsMore() {
    put("paxos", "paxos");
    put("raft", "raft");
    assertEquals(List.of("raft", "paxos"), ids(query("raft paxos raft")));
  }

  @Test
  void lowercaseQueriesFindMixedCaseNames() {
    put("a", "We deploy with GitHub Actions. iPhone 15, PostgreSQL server, mRNA vaccine");
    assertFinds(
        "a", "\"github actions\"", "\"iphone 15\"", "\"postgresql server\"", "\"mrna vaccine\"");
    put("b", "java.lang.NullPointerException in java.util.HashMap on YouTube.com");
    assertFinds("b", "nullpointerexception", "hashmap", "youtube");
  }

  @Test
  void punctuationSeparatesWords() {
    put("a", "only raft here, dell'acqua, Ankara'da, max_batch_size ☕");
    assertFinds("a", "raft,paxos", "raft/paxos", "raft—paxos", "acqua", "Ankara", "batch", "☕");
    assertEquals(List.of(), ids(query("raft/paxos").setAllTerms(true)));
    assertEquals(List.of("a"), ids(query("Raft's l'acqua").setAllTerms(true)));
  }

  @Test
  void aWordWithPunctuationRanksAboveItsParts() {
    put("parts", "C net 3 14 java util map");
    put("whole", "We wrote it in C++, and not for .NET (3.14), with a `java.util.Map`.");
    for (var text : List.of("c++", ".net", "3.14", "java.util.map")) {
      assertEquals(List.of("whole", "parts"), ids(query(text)), text);
    }
    assertTrue(excerpt(query("java.util.map")).contains("[java.util.Map]"));
  }

  private void assertFinds(String id, String... texts) {
    assertAll(
        Stream.of(texts).map(text -> () -> assertEquals(List.of(id), ids(query(text)), text)));
  }

  private static Collection options(String name) {
    return Collection.newBuilder()
        .setName(name)
        .setDimension(2)
        .addTextFields("body")
        .addTextFields("note")
        .build();
  }

  private void create(String name) {
    apply(TestOperations.createCollection(options(name)));
  }

  private void put(String id, String text, String... notes) {
    var document =
        Document.newBuilder().setId(id).addVector(1).addVector((float) engine.applied().index());
    document
        .getMetadataBuilder()
        .addFieldsBuilder()
        .setName("body")
        .getValueBuilder()
        .setText(text);
    for (String note : notes) {
      document
          .getMetadataBuilder()
          .addFieldsBuilder()
          .setName("note")
          .getValueBuilder()
          .setText(note);
    }
    apply(TestOperations.putDocuments(COLLECTION, List.of(document.build()), TestOperations.NONE));
  }

  private void apply(Command command) {
    long index = Math.max(0, engine.applied().index()) + 1;
    var _ = engine.apply(1, index, new Entry(index, index, List.of(ProposedCommand.of(command))));
    state.applied(engine.applied());
  }

  private long indexedDocuments() {
    try (var view = engine.view()) {
      return view
          .collections(ListCollections.getDefaultInstance(), indexes.of(1))
          .getCollectionsList()
          .stream()
          .flatMap(collection -> collection.getIndexingList().stream())
          .filter(index -> index.getKind().equals("text"))
          .mapToLong(index -> index.getDocuments())
          .sum();
    }
  }

  private static SearchDocuments.Builder query(String text) {
    return SearchDocuments.newBuilder().setCollection(COLLECTION).setLimit(10).setText(text);
  }

  private List<Hit> hits(SearchDocuments.Builder query) {
    try (var view = engine.view()) {
      return view.search(query.build(), indexes.of(1), () -> {}).getHitsList();
    }
  }

  private List<String> ids(SearchDocuments.Builder query) {
    return hits(query).stream().map(hit -> hit.getDocument().getId()).toList();
  }

  private List<String> hybrid(String text) {
    return ids(query(text).addVector(1).addVector(0));
  }

  private String excerpt(SearchDocuments.Builder query) {
    return hits(query).getFirst().getHighlights(0).getFragmentsList().stream()
        .map(piece -> piece.getMatch() ? "[" + piece.getText() + "]" : piece.getText())
        .collect(Collectors.joining());
  }
}
