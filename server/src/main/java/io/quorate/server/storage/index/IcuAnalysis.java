package io.quorate.server.storage.index;

import static org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter.GENERATE_NUMBER_PARTS;
import static org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter.GENERATE_WORD_PARTS;
import static org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter.IGNORE_KEYWORDS;

import com.ibm.icu.text.UnicodeSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.lucene.analysis.Analyzer.TokenStreamComponents;
import org.apache.lucene.analysis.FilteringTokenFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.Tokenizer;
import org.apache.lucene.analysis.charfilter.NormalizeCharMap;
import org.apache.lucene.analysis.cjk.CJKBigramFilter;
import org.apache.lucene.analysis.en.EnglishPossessiveFilter;
import org.apache.lucene.analysis.fr.FrenchAnalyzer;
import org.apache.lucene.analysis.icu.ICUFoldingFilterFactory;
import org.apache.lucene.analysis.icu.ICUNormalizer2Filter;
import org.apache.lucene.analysis.icu.segmentation.DefaultICUTokenizerConfig;
import org.apache.lucene.analysis.icu.segmentation.ICUTokenizer;
import org.apache.lucene.analysis.miscellaneous.KeywordMarkerFilter;
import org.apache.lucene.analysis.miscellaneous.LengthFilter;
import org.apache.lucene.analysis.miscellaneous.WordDelimiterGraphFilter;
import org.apache.lucene.analysis.miscellaneous.WordDelimiterIterator;
import org.apache.lucene.analysis.pattern.PatternReplaceFilter;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.TypeAttribute;
import org.apache.lucene.analysis.util.CharTokenizer;
import org.apache.lucene.analysis.util.ElisionFilter;

/** Builds the Lucene ICU and CJK tokenizer and filters for the {@link TextAnalyzer}. */
final class IcuAnalysis {
  /**
   * The set of characters whose diacritics are removed. Scripts such as kana, Thai and Devanagari
   * are excluded, because their marks distinguish words. The kana length and voicing marks are
   * excluded too.
   */
  private static final String FOLDED =
      "[[:Latin:][:Greek:][:Cyrillic:][:Arabic:][:Hebrew:][:Common:][:Inherited:]"
          + "-[\\u30FC\\u3099\\u309A]]";

  private static final ICUFoldingFilterFactory FOLDING =
      new ICUFoldingFilterFactory(new HashMap<>(Map.of("filter", FOLDED)));

  private static final int CJK_SCRIPTS =
      CJKBigramFilter.HAN
          | CJKBigramFilter.HIRAGANA
          | CJKBigramFilter.KATAKANA
          | CJKBigramFilter.HANGUL;

  private static final Set<String> UNSPLIT_TYPES =
      Set.of(
          DefaultICUTokenizerConfig.WORD_EMOJI,
          DefaultICUTokenizerConfig.WORD_IDEO,
          DefaultICUTokenizerConfig.WORD_HIRAGANA,
          DefaultICUTokenizerConfig.WORD_KATAKANA,
          DefaultICUTokenizerConfig.WORD_HANGUL);

  /**
   * The maximum term length in UTF-16 units. Normalization can expand a token beyond Lucene's limit
   * of 32,766 bytes.
   */
  private static final int MAX_TERM_LENGTH = 8_192;

  private static final UnicodeSet PUNCTUATION = new UnicodeSet("[[:P:][:S:]]").freeze();

  /** Whitespace, and the scripts in which a space does not follow each word. */
  private static final UnicodeSet LITERAL_SEPARATORS =
      new UnicodeSet(
              "[[:White_Space:][:scx=Hani:][:scx=Kana:][:Hira:][:Hang:][:lb=SA:]-[·[:Inherited:]]]")
          .freeze();

  /** Matches the quotes, brackets and other marks around a word. The lookbehind keeps it linear. */
  private static final Pattern SENTENCE_PUNCTUATION =
      Pattern.compile(
          "^[%1$s]++|(?<![.%1$s])[.%1$s]++$"
              .formatted("\\p{Ps}\\p{Pe}\\p{Pi}\\p{Pf}\"'*,;:!?¡¿،؟।"));

  private IcuAnalysis() {}

  /** Returns a tokenizer that uses dictionaries for Southeast Asian scripts, but not for CJK. */
  static Tokenizer tokenizer() {
    return new ICUTokenizer(
        new DefaultICUTokenizerConfig(/* cjkAsWords= */ false, /* myanmarAsWords= */ true));
  }

  /**
   * Returns the case mappings that ICU's case folding lacks. They precede tokenization, because the
   * micro sign and its uppercase form belong to different scripts.
   */
  static NormalizeCharMap caseMappings(boolean turkish) {
    var mappings = new NormalizeCharMap.Builder();
    mappings.add("\u00B5", "\u03BC");
    List.of("İ", "I\u0307", "i\u0307").forEach(dotted -> mappings.add(dotted, "i"));
    mappings.add(turkish ? "I" : "ı", turkish ? "ı" : "i");
    return mappings.build();
  }

  /**
   * Applies NFKC and case folding, and splits tokens at punctuation. CJK tokens and emoji are
   * marked as keywords and left whole. Splitting a CJK token would produce bigrams with decreasing
   * offsets, which Lucene rejects.
   */
  static TokenStream words(TokenStream tokens) {
    var marked =
        new KeywordMarkerFilter(withoutClitics(new ICUNormalizer2Filter(tokens))) {
          private final TypeAttribute type = addAttribute(TypeAttribute.class);

          @Override
          protected boolean isKeyword() {
            return UNSPLIT_TYPES.contains(type.type());
          }
        };
    return new WordDelimiterGraphFilter(
        marked,
        true,
        WordDelimiterIterator.DEFAULT_WORD_DELIM_TABLE,
        GENERATE_WORD_PARTS | GENERATE_NUMBER_PARTS | IGNORE_KEYWORDS,
        null);
  }

  /** Removes English possessives and French elided articles. */
  private static TokenStream withoutClitics(TokenStream tokens) {
    return new ElisionFilter(new EnglishPossessiveFilter(tokens), FrenchAnalyzer.DEFAULT_ARTICLES);
  }

  static TokenStream withoutDiacritics(TokenStream words) {
    return FOLDING.create(words);
  }

  /** Removes diacritics, and forms CJK unigrams and bigrams. */
  static TokenStream terms(TokenStream words) {
    return new LengthFilter(
        new CJKBigramFilter(withoutDiacritics(words), CJK_SCRIPTS, /* outputUnigrams= */ true),
        1,
        MAX_TERM_LENGTH);
  }

  /**
   * Returns a tokenizer and filters that yield only literals, such as {@code c++} or {@code 3.14}.
   */
  static TokenStreamComponents literals() {
    Tokenizer source = CharTokenizer.fromSeparatorCharPredicate(LITERAL_SEPARATORS::contains);
    // Dropping plain words first spares them the other filters.
    TokenStream folded = withoutDiacritics(punctuated(source));
    var trimmed = new PatternReplaceFilter(folded, SENTENCE_PUNCTUATION, "", true);
    return new TokenStreamComponents(source, punctuated(withoutClitics(trimmed)));
  }

  private static TokenStream punctuated(TokenStream tokens) {
    return new FilteringTokenFilter(tokens) {
      private final CharTermAttribute term = addAttribute(CharTermAttribute.class);

      @Override
      protected boolean accept() {
        return PUNCTUATION.containsSome(term) && !PUNCTUATION.containsAll(term.toString());
      }
    };
  }
}
