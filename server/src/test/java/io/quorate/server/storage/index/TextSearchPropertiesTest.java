package io.quorate.server.storage.index;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.Bytes;
import io.quorate.command.TextLanguages;
import io.quorate.document.SearchHit;
import io.quorate.document.TextFields;
import io.quorate.document.TextQuery;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.NoMergePolicy;
import org.apache.lucene.index.Term;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.junit.jupiter.api.Test;

/** Checks the guarantees of full-text search on seeded random texts, in all languages. */
class TextSearchPropertiesTest {
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", 60);
  private static final List<String> FIELDS = List.of("body", "note");
  private static final List<String> WORDS =
      List.of(
          "GitHub",
          "iPhone",
          "mRNA",
          "the",
          "nodes",
          "14",
          "x86",
          "Straße",
          "Οδός",
          "книгами",
          "İzmir",
          "kapıları",
          "été",
          "µm");
  private static final String PUNCTUATION = ".,:;/\\-–—_'’+#@&=*|~!?()[]<>$%";

  private final Random random = new Random(TestSeed.value());
  private String language = "";

  @Test
  void caseNeverChangesWhichDocumentsMatch() {
    for (int round = 0; round < ROUNDS; round++) {
      selectLanguage(round);
      List<String> texts = Stream.generate(() -> text(6)).limit(8).toList();
      List<String> recased = texts.stream().map(this::recase).toList();
      String text = random.nextBoolean() ? text(2) : '"' + text(2) + '"';
      boolean all = random.nextBoolean();
      assertEquals(
          new TreeSet<>(ids(query(text, all), texts)),
          new TreeSet<>(ids(query(recase(text), all), recased)),
          language + " " + text + " in " + recased);
    }
  }

  @Test
  void everyLetterHasTheSameTermsInEachCase() {
    for (int letter = 0; letter <= Character.MAX_CODE_POINT; letter++) {
      if (Character.isLetter(letter)
          && (Character.isLowerCase(letter) || Character.isUpperCase(letter))) {
        String text = "%1$c a%1$cb".formatted(letter);
        assertEquals(terms(text), terms(text.toUpperCase(Locale.ROOT)), text);
        assertEquals(terms(text), terms(text.toLowerCase(Locale.ROOT)), text);
      }
    }
  }

  @Test
  void anyTextWithAWordFindsItself() {
    for (int round = 0; round < ROUNDS; round++) {
      selectLanguage(round);
      String text =
          random.nextBoolean() ? text(6) : TextAnalyzerTest.randomText(random) + " " + word();
      for (var query :
          List.of(query(text, false), query(text, true), query('"' + text + '"', true))) {
        assertEquals(List.of("0"), ids(query, List.of(text)), query.toString());
      }
    }
  }

  @Test
  void textWithPunctuationRanksAboveItsParts() {
    for (int round = 0; round < ROUNDS; round++) {
      selectLanguage(round);
      List<String> parts = Stream.generate(this::word).limit(random.nextInt(2, 5)).toList();
      String literal = String.join(mark(), parts);
      String spaced = String.join(" ", parts) + " ";
      boolean all = random.nextBoolean();
      var texts = List.of(spaced, spaced.repeat(20), "filler ".repeat(100) + "(" + literal + ").");
      assertEquals(
          "2", ids(query(recase(literal), all), texts).getFirst(), language + " " + literal);
      var sentences = List.of("see " + spaced, "see " + literal);
      assertEquals(
          "1", ids(query("see " + literal, all), sentences).getFirst(), language + " " + literal);
    }
  }

  @Test
  void scoresDoNotDependOnSegmentsOrDeletedDocuments() throws IOException {
    language = random.nextBoolean() ? "" : "english";
    var live = new TreeMap<String, SortedMap<String, List<String>>>();
    try (var fragmented = writer();
        var compact = writer()) {
      for (int i = 0; i < 2_000; i++) {
        String id = "d" + random.nextInt(1_000);
        fragmented.deleteDocuments(new Term(CollectionIndex.KEY, id));
        live.remove(id);
        if (random.nextInt(5) > 0) {
          var fields = body(text(12));
          if (random.nextInt(20) == 0) {
            fields.put("note", List.of(random.nextBoolean() ? text(3) : mark()));
          }
          live.put(id, fields);
          fragmented.addDocument(TextIndex.document(Bytes.utf8(id), fields));
        }
        if (random.nextInt(100) == 0) {
          fragmented.flush();
        }
      }
      for (var each : live.entrySet()) {
        compact.addDocument(TextIndex.document(Bytes.utf8(each.getKey()), each.getValue()));
      }
      try (var one = DirectoryReader.open(compact);
          var many = DirectoryReader.open(fragmented)) {
        for (int round = 0; round < ROUNDS; round++) {
          var query =
              query(text(6) + (round % 4 == 0 ? " \"" + text(2) + '"' : ""), round % 3 == 0);
          assertEquals(hits(query, one), hits(query, many), query.toString());
        }
      }
    }
  }

  private IndexWriter writer() throws IOException {
    var config = new IndexWriterConfig(TextAnalyzer.of(language));
    return new IndexWriter(
        new ByteBuffersDirectory(), config.setMergePolicy(NoMergePolicy.INSTANCE));
  }

  private static List<SearchHit> hits(TextQuery query, DirectoryReader reader) throws IOException {
    var segments =
        reader.leaves().stream()
            .map(leaf -> new LiveDocsSearcher.Segment(LiveTermStatistics.of(leaf.reader())))
            .toList();
    var searcher = new LiveDocsSearcher(reader, segments, FIELDS, () -> {});
    return searcher.topHits(new TextQueryBuilder(query).build(searcher), 10, _ -> true);
  }

  /** Searches the texts, whose IDs are their positions in the list. */
  private static List<String> ids(TextQuery query, List<String> texts) {
    var ids = new TreeSet<String>();
    texts.forEach(_ -> ids.add(Integer.toString(ids.size())));
    try (var searcher = new TextSearcher(null, () -> {})) {
      return searcher
          .search(query, ids, id -> body(texts.get(Integer.parseInt(id))), 10, _ -> true, () -> {})
          .stream()
          .map(hit -> hit.id().utf8())
          .toList();
    }
  }

  private static SortedMap<String, List<String>> body(String text) {
    return new TreeMap<>(Map.of("body", List.of(text)));
  }

  private static List<String> terms(String text) {
    return TextAnalyzer.of("").tokens(text).stream().map(TextAnalyzer.Token::term).toList();
  }

  private TextQuery query(String text, boolean all) {
    return new TextQuery(new TextFields(1, "c", FIELDS, language, 0), text, FIELDS, all, false);
  }

  private void selectLanguage(int round) {
    language = round % 2 == 0 ? "" : TextLanguages.ALL.get(round / 2 % TextLanguages.ALL.size());
  }

  private String word() {
    return WORDS.get(random.nextInt(WORDS.size()));
  }

  private String mark() {
    return String.valueOf(PUNCTUATION.charAt(random.nextInt(PUNCTUATION.length())));
  }

  private String text(int maxWords) {
    return Stream.generate(() -> word() + (random.nextBoolean() ? " " : mark()))
        .limit(random.nextInt(maxWords) + 1L)
        .collect(Collectors.joining());
  }

  private String recase(String text) {
    Locale locale = language.equals("turkish") ? Locale.of("tr") : Locale.ROOT;
    return text.codePoints()
        .mapToObj(Character::toString)
        .map(each -> random.nextBoolean() ? each.toUpperCase(locale) : each.toLowerCase(locale))
        .collect(Collectors.joining());
  }
}
