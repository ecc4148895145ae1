package io.quorate.server.storage.index;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.Bytes;
import io.quorate.document.TextFields;
import io.quorate.document.TextQuery;
import io.quorate.server.storage.index.TextAnalyzer.Token;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Pins the terms that the text analyzer produces. If a library upgrade changes them, a new analyzer
 * version is required (docs/development/design/documents.md).
 */
class TextAnalyzerTest {
  private static final String TEXT =
      "Lucene's getUserById java.util.Map don't Straße l'été ΟΔΟΣ 数据库 パック 한국어 แสดงว่างานดี 3.14";

  private static String terms() {
    return TextAnalyzer.of("").tokens(TEXT).stream()
        .map(token -> token.position() + ":" + token.term())
        .collect(Collectors.joining(" "));
  }

  @Test
  void version1NeverChanges() {
    assertEquals(
        "0:lucene 1:getuserbyid 2:java 3:util 4:map 5:don 6:t 7:strasse 8:ete 9:οδοσ"
            + " 10:数 10:数据 11:据 11:据库 12:库 13:パ 13:パッ 14:ッ 14:ック 15:ク"
            + " 16:한 16:한국 17:국 17:국어 18:어 19:แสดง 20:ว่า 21:งาน 22:ดี 23:3 24:14",
        terms());
    assertEquals(
        List.of("java.util.map", "don't", "3.14"),
        TextAnalyzer.literals(TEXT).stream().map(Token::term).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "english, The résumés of one node, the_ resum of_ on node",
    "german, Die Häuser, die_ haus",
    "french, les chevaux, les_ cheval",
    "russian, и КНИГАМИ, и_ книг",
    "turkish, KİTAPLARI, kitap",
    "arabic, والكتاب, كتاب"
  })
  void stemsNeverChange(String language, String text, String stems) {
    assertEquals(
        stems,
        TextAnalyzer.of(language).tokens(text).stream()
            .map(Token::term)
            .collect(Collectors.joining(" ")));
  }

  /**
   * Lucene must accept any text, because one rejected document would stop indexing for the whole
   * collection.
   */
  @ParameterizedTest
  @ValueSource(strings = {"", "english", "turkish"})
  void anyTextCanBeIndexedSearchedForAndHighlighted(String language) throws IOException {
    long seed = TestSeed.value();
    var random = new Random(seed);

    var indexed = new TextFields(1, "c", List.of("body"), language, 0);
    var config = new IndexWriterConfig(TextAnalyzer.of(language)).setCommitOnClose(false);
    try (var writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      for (int i = 0; i < Integer.getInteger("quorate.texts", 1_000); i++) {
        var text = i == 0 ? "\uFDFA".repeat(4_000) : randomText(random);
        var texts = new TreeMap<>(Map.of("body", List.of(text, text)));
        var query = new TextQuery(indexed, text, List.of("body"), false, true);
        assertDoesNotThrow(
            () -> {
              writer.addDocument(TextIndex.document(Bytes.utf8("id"), texts));
              var _ = new Highlighter(query).of(texts);
            },
            text);
      }
    }
  }

  static String randomText(Random random) {
    int[] alphabet =
        "aBlsİß1._'’\" -·数据𠀀々のパーｶﾞ한글ㄱแส่ด㌀½😀\u0308\u3099\u200D\u00AD\u3164"
            .codePoints()
            .toArray();
    var text = new StringBuilder();
    for (int i = random.nextInt(30); i >= 0; i--) {
      text.appendCodePoint(
          random.nextInt(8) == 0
              ? random.nextInt(0xD800)
              : alphabet[random.nextInt(alphabet.length)]);
    }
    return text.toString();
  }
}
