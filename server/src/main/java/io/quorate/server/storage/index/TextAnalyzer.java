package io.quorate.server.storage.index;

import static org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter.GENERATE_NUMBER_PARTS;
import static org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter.GENERATE_WORD_PARTS;
import static org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter.IGNORE_KEYWORDS;
import static org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter.PRESERVE_ORIGINAL;
import static org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter.SPLIT_ON_CASE_CHANGE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.cjk.CJKBigramFilter;
import org.apache.lucene.analysis.core.FlattenGraphFilter;
import org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter;
import org.apache.lucene.analysis.miscellaneous.WordDelimiterIterator;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.OffsetAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.analysis.tokenattributes.TypeAttribute;

/**
 * Splits text into normalized terms. Identifiers such as {@code java.util.Map} or {@code
 * getUserById} yield their parts, the whole, or both.
 *
 * <p>The output must never change, because every node must produce the same terms and indexes are
 * not rebuilt. A change needs a new analyzer version, which a collection records when it is created
 * (docs/design/documents.md). Thread-safe.
 */
final class TextAnalyzer extends Analyzer {

  /** A term with its position and its UTF-16 offsets in the text. */
  record Token(String term, String type, int position, int start, int end) {
    boolean isUnigram() {
      return type.equals(CJKBigramFilter.SINGLE_TYPE);
    }

    /**
     * Returns whether this token is a CJK bigram, which has the position of its first character.
     */
    boolean isBigram() {
      return type.equals(CJKBigramFilter.DOUBLE_TYPE);
    }
  }

  /**
   * The position gap between two values of a list, which prevents a phrase from matching across
   * them.
   */
  private static final int POSITION_GAP = 100;

  private static final byte[] CHAR_TYPES = charTypes();

  /** The analyzer for indexing, which emits identifiers both whole and split into parts. */
  static final TextAnalyzer DOCUMENTS = new TextAnalyzer(true, true);

  /**
   * The query analyzer that splits identifiers such as {@code getUserById} into their parts. Whole
   * identifiers are analyzed separately, which avoids Lucene token graphs.
   */
  static final TextAnalyzer PARTS = new TextAnalyzer(true, false);

  static final TextAnalyzer WHOLE_WORDS = new TextAnalyzer(false, true);

  private final boolean parts;
  private final boolean whole;

  private TextAnalyzer(boolean parts, boolean whole) {
    this.parts = parts;
    this.whole = whole;
  }

  private static byte[] charTypes() {
    byte[] kinds = WordDelimiterIterator.DEFAULT_WORD_DELIM_TABLE.clone();
    // Treat the apostrophe as a letter, so that a word such as "don't" remains one term.
    kinds['\''] = WordDelimiterIterator.ALPHA;
    return kinds;
  }

  @Override
  protected TokenStreamComponents createComponents(String field) {
    var source = IcuAnalysis.tokenizer();
    TokenStream words = splitIdentifiers(IcuAnalysis.beforeSplitting(source));
    return new TokenStreamComponents(source, IcuAnalysis.normalize(words));
  }

  private TokenStream splitIdentifiers(TokenStream words) {
    if (!parts) {
      return words;
    }
    int flags =
        GENERATE_WORD_PARTS | GENERATE_NUMBER_PARTS | SPLIT_ON_CASE_CHANGE | IGNORE_KEYWORDS;
    var split =
        new WordDelimiterGraphFilter(
            words, true, CHAR_TYPES, whole ? flags | PRESERVE_ORIGINAL : flags, null);
    return whole ? new FlattenGraphFilter(split) : split;
  }

  List<Token> tokens(String text) {
    var tokens = new ArrayList<Token>();
    try (TokenStream stream = tokenStream("", text)) {
      var term = stream.addAttribute(CharTermAttribute.class);
      var type = stream.addAttribute(TypeAttribute.class);
      var increment = stream.addAttribute(PositionIncrementAttribute.class);
      var offset = stream.addAttribute(OffsetAttribute.class);
      stream.reset();
      int position = -1;
      while (stream.incrementToken()) {
        position += increment.getPositionIncrement();
        tokens.add(
            new Token(
                term.toString(), type.type(), position, offset.startOffset(), offset.endOffset()));
      }
      stream.end();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return tokens;
  }

  /**
   * Returns the tokens of a query. Single kana and Hangul syllables are omitted if a bigram covers
   * them, because they have no meaning on their own and occur in most documents.
   */
  List<Token> queryTokens(String text) {
    List<Token> all = tokens(text);
    var tokens = new ArrayList<Token>();
    for (int i = 0; i < all.size(); i++) {
      Token token = all.get(i);
      boolean inBigram =
          token.isUnigram()
              && ((i > 0 && all.get(i - 1).isBigram())
                  || (i + 1 < all.size() && all.get(i + 1).isBigram()));
      if (!inBigram || Character.isIdeographic(token.term.codePointAt(0))) {
        tokens.add(token);
      }
    }
    return tokens;
  }

  @Override
  public int getPositionIncrementGap(String field) {
    return POSITION_GAP;
  }
}
