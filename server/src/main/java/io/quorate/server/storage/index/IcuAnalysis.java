package io.quorate.server.storage.index;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.Tokenizer;
import org.apache.lucene.analysis.cjk.CJKBigramFilter;
import org.apache.lucene.analysis.en.EnglishPossessiveFilter;
import org.apache.lucene.analysis.fr.FrenchAnalyzer;
import org.apache.lucene.analysis.icu.ICUFoldingFilterFactory;
import org.apache.lucene.analysis.icu.ICUNormalizer2Filter;
import org.apache.lucene.analysis.icu.segmentation.DefaultICUTokenizerConfig;
import org.apache.lucene.analysis.icu.segmentation.ICUTokenizer;
import org.apache.lucene.analysis.miscellaneous.KeywordMarkerFilter;
import org.apache.lucene.analysis.miscellaneous.LengthFilter;
import org.apache.lucene.analysis.tokenattributes.TypeAttribute;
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

  private static final Set<String> CJK_TYPES =
      Set.of(
          DefaultICUTokenizerConfig.WORD_IDEO,
          DefaultICUTokenizerConfig.WORD_HIRAGANA,
          DefaultICUTokenizerConfig.WORD_KATAKANA,
          DefaultICUTokenizerConfig.WORD_HANGUL);

  /**
   * The maximum term length in UTF-16 units. Normalization can expand a token beyond Lucene's limit
   * of 32,766 bytes.
   */
  private static final int MAX_TERM_LENGTH = 8_192;

  private IcuAnalysis() {}

  /** Returns a tokenizer that uses dictionaries for Southeast Asian scripts, but not for CJK. */
  static Tokenizer tokenizer() {
    return new ICUTokenizer(
        new DefaultICUTokenizerConfig(/* cjkAsWords= */ false, /* myanmarAsWords= */ true));
  }

  /**
   * Removes possessives and elided articles, and exempts CJK tokens from the later splitting of
   * identifiers. Splitting a CJK token would produce bigrams with decreasing offsets, which Lucene
   * rejects.
   */
  static TokenStream beforeSplitting(TokenStream tokens) {
    var words =
        new ElisionFilter(new EnglishPossessiveFilter(tokens), FrenchAnalyzer.DEFAULT_ARTICLES);
    return new KeywordMarkerFilter(words) {
      private final TypeAttribute type = addAttribute(TypeAttribute.class);

      @Override
      protected boolean isKeyword() {
        return CJK_TYPES.contains(type.type());
      }
    };
  }

  /** Applies NFKC, case folding and diacritic folding, then forms CJK unigrams and bigrams. */
  static TokenStream normalize(TokenStream tokens) {
    TokenStream folded = FOLDING.create(new ICUNormalizer2Filter(tokens));
    return new LengthFilter(
        new CJKBigramFilter(folded, CJK_SCRIPTS, /* outputUnigrams= */ true), 1, MAX_TERM_LENGTH);
  }
}
