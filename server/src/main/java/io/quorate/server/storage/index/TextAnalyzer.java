package io.quorate.server.storage.index;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.DelegatingAnalyzerWrapper;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.charfilter.MappingCharFilter;
import org.apache.lucene.analysis.cjk.CJKBigramFilter;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.OffsetAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.analysis.tokenattributes.TypeAttribute;

/**
 * Splits text into normalized terms. Words end at any punctuation, and never depend on case. A word
 * with its punctuation, such as {@code java.util.Map}, is a <i>literal</i>. Literals are indexed in
 * separate fields, and affect only the ranking.
 *
 * <p>The output must never change, because every node must produce the same terms and indexes are
 * not rebuilt. A change needs a new analyzer version, which a collection records when it is created
 * (docs/development/design/documents.md). Thread-safe.
 */
final class TextAnalyzer extends DelegatingAnalyzerWrapper {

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

    boolean isCjk() {
      return isUnigram() || isBigram();
    }

    boolean isStopWord() {
      return !isCjk() && term.endsWith(LanguageFilter.STOP_WORD_SUFFIX);
    }
  }

  /**
   * The position gap between two values of a list, which prevents a phrase from matching across
   * them.
   */
  private static final int POSITION_GAP = 100;

  private static final Map<String, TextAnalyzer> BY_LANGUAGE = new ConcurrentHashMap<>();

  private static final Analyzer LITERALS =
      new Analyzer() {
        @Override
        protected TokenStreamComponents createComponents(String field) {
          return IcuAnalysis.literals();
        }
      };

  private final Analyzer words;

  private TextAnalyzer(String language) {
    super(PER_FIELD_REUSE_STRATEGY);
    Analyzer stemmer = language.isEmpty() ? null : LanguageFilter.analyzer(language);
    var caseMappings = IcuAnalysis.caseMappings(language.equals("turkish"));
    words =
        new Analyzer() {
          @Override
          protected Reader initReader(String field, Reader text) {
            return new MappingCharFilter(caseMappings, text);
          }

          @Override
          protected TokenStreamComponents createComponents(String field) {
            var source = IcuAnalysis.tokenizer();
            TokenStream tokens = IcuAnalysis.words(source);
            if (language.equals("english")) {
              // The other stemmers need diacritics to recognize suffixes.
              tokens = IcuAnalysis.withoutDiacritics(tokens);
            }
            if (stemmer != null) {
              tokens = new LanguageFilter(tokens, stemmer);
            }
            return new TokenStreamComponents(source, IcuAnalysis.terms(tokens));
          }

          @Override
          public int getPositionIncrementGap(String field) {
            return POSITION_GAP;
          }
        };
  }

  /** Returns the analyzer for a language, or the language-neutral one for an empty string. */
  static TextAnalyzer of(String language) {
    return BY_LANGUAGE.computeIfAbsent(language, TextAnalyzer::new);
  }

  @Override
  protected Analyzer getWrappedAnalyzer(String field) {
    return field.startsWith(TextIndex.LITERALS) ? LITERALS : words;
  }

  static List<Token> literals(String text) {
    return analyze(LITERALS, text);
  }

  List<Token> tokens(String text) {
    return analyze(words, text);
  }

  private static List<Token> analyze(Analyzer analyzer, String text) {
    var tokens = new ArrayList<Token>();
    try (TokenStream stream = analyzer.tokenStream("", text)) {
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
   * Returns the tokens to search for. Single kana and Hangul syllables are omitted if a bigram
   * covers them, because they have no meaning on their own and occur in most documents.
   */
  static List<Token> significant(List<Token> all) {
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
}
