package io.quorate.server.storage.index;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.Bytes;
import io.quorate.document.TextQuery;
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

/**
 * Pins the terms that the text analyzer produces. If a library upgrade changes them, a new analyzer
 * version is required (docs/design/documents.md).
 */
class TextAnalyzerTest {
  private static final String TEXT =
      "Lucene's getUserById java.util.Map don't Straße l'été ΟΔΟΣ 数据库 パック 한국어 แสดงว่างานดี 3.14";

  private static String terms() {
    return TextAnalyzer.DOCUMENTS.tokens(TEXT).stream()
        .map(token -> token.position() + ":" + token.term())
        .collect(Collectors.joining(" "));
  }

  @Test
  void version1NeverChanges() {
    assertEquals(
        "0:lucene 1:getuserbyid 1:get 2:user 3:by 4:id 5:java.util.map 5:java 6:util 7:map"
            + " 8:don't 9:strasse 10:ete 11:οδοσ 12:数 12:数据 13:据 13:据库 14:库"
            + " 15:パ 15:パッ 16:ッ 16:ック 17:ク 18:한 18:한국 19:국 19:국어 20:어"
            + " 21:แสดง 22:ว่า 23:งาน 24:ดี 25:3.14 25:3 26:14",
        terms());
  }

  /**
   * Lucene must accept any text, because one rejected document would stop indexing for the whole
   * collection.
   */
  @Test
  void anyTextCanBeIndexedSearchedForAndHighlighted() throws IOException {
    long seed = TestSeed.value();
    var random = new Random(seed);

    var config = new IndexWriterConfig(TextAnalyzer.DOCUMENTS).setCommitOnClose(false);
    try (var writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      for (int i = 0; i < Integer.getInteger("quorate.texts", 3_000); i++) {
        var text = i == 0 ? "\uFDFA".repeat(4_000) : randomText(random);
        var texts = new TreeMap<>(Map.of("body", List.of(text, text)));
        var query = new TextQuery(text, List.of("body"), false, true);
        assertDoesNotThrow(
            () -> {
              writer.addDocument(TextIndex.document(Bytes.utf8("id"), texts));
              var _ = TextQueryBuilder.of(query);
              var _ = new Highlighter(query).of(texts);
            },
            text);
      }
    }
  }

  private static String randomText(Random random) {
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
