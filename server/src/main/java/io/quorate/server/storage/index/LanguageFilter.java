package io.quorate.server.storage.index;

import java.io.IOException;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.TokenFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.ar.ArabicAnalyzer;
import org.apache.lucene.analysis.bg.BulgarianAnalyzer;
import org.apache.lucene.analysis.bn.BengaliAnalyzer;
import org.apache.lucene.analysis.ca.CatalanAnalyzer;
import org.apache.lucene.analysis.cz.CzechAnalyzer;
import org.apache.lucene.analysis.da.DanishAnalyzer;
import org.apache.lucene.analysis.de.GermanAnalyzer;
import org.apache.lucene.analysis.el.GreekAnalyzer;
import org.apache.lucene.analysis.en.EnglishAnalyzer;
import org.apache.lucene.analysis.es.SpanishAnalyzer;
import org.apache.lucene.analysis.et.EstonianAnalyzer;
import org.apache.lucene.analysis.eu.BasqueAnalyzer;
import org.apache.lucene.analysis.fi.FinnishAnalyzer;
import org.apache.lucene.analysis.fr.FrenchAnalyzer;
import org.apache.lucene.analysis.hi.HindiAnalyzer;
import org.apache.lucene.analysis.hu.HungarianAnalyzer;
import org.apache.lucene.analysis.hy.ArmenianAnalyzer;
import org.apache.lucene.analysis.id.IndonesianAnalyzer;
import org.apache.lucene.analysis.it.ItalianAnalyzer;
import org.apache.lucene.analysis.lt.LithuanianAnalyzer;
import org.apache.lucene.analysis.lv.LatvianAnalyzer;
import org.apache.lucene.analysis.nl.DutchAnalyzer;
import org.apache.lucene.analysis.no.NorwegianAnalyzer;
import org.apache.lucene.analysis.pt.PortugueseAnalyzer;
import org.apache.lucene.analysis.ro.RomanianAnalyzer;
import org.apache.lucene.analysis.ru.RussianAnalyzer;
import org.apache.lucene.analysis.sr.SerbianAnalyzer;
import org.apache.lucene.analysis.sv.SwedishAnalyzer;
import org.apache.lucene.analysis.ta.TamilAnalyzer;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.KeywordAttribute;
import org.apache.lucene.analysis.tr.TurkishAnalyzer;

/**
 * Stems each word with Lucene's analyzer for a language. The analyzer receives single words, so
 * that word boundaries are the same in all languages. Stop words are marked instead of removed,
 * because phrases need them.
 */
final class LanguageFilter extends TokenFilter {
  /** Distinguishes a stop word from an equal stem, such as "on" from the stem of "one". */
  static final String STOP_WORD_SUFFIX = "_";

  private final CharTermAttribute term = addAttribute(CharTermAttribute.class);
  private final KeywordAttribute keyword = addAttribute(KeywordAttribute.class);
  private final Analyzer language;

  LanguageFilter(TokenStream words, Analyzer language) {
    super(words);
    this.language = language;
  }

  static Analyzer analyzer(String language) {
    return switch (language) {
      case "arabic" -> new ArabicAnalyzer();
      case "armenian" -> new ArmenianAnalyzer();
      case "basque" -> new BasqueAnalyzer();
      case "bengali" -> new BengaliAnalyzer();
      case "bulgarian" -> new BulgarianAnalyzer();
      case "catalan" -> new CatalanAnalyzer();
      case "czech" -> new CzechAnalyzer();
      case "danish" -> new DanishAnalyzer();
      case "dutch" -> new DutchAnalyzer();
      case "english" -> new EnglishAnalyzer();
      case "estonian" -> new EstonianAnalyzer();
      case "finnish" -> new FinnishAnalyzer();
      case "french" -> new FrenchAnalyzer();
      case "german" -> new GermanAnalyzer();
      case "greek" -> new GreekAnalyzer();
      case "hindi" -> new HindiAnalyzer();
      case "hungarian" -> new HungarianAnalyzer();
      case "indonesian" -> new IndonesianAnalyzer();
      case "italian" -> new ItalianAnalyzer();
      case "latvian" -> new LatvianAnalyzer();
      case "lithuanian" -> new LithuanianAnalyzer();
      case "norwegian" -> new NorwegianAnalyzer();
      case "portuguese" -> new PortugueseAnalyzer();
      case "romanian" -> new RomanianAnalyzer();
      case "russian" -> new RussianAnalyzer();
      case "serbian" -> new SerbianAnalyzer();
      case "spanish" -> new SpanishAnalyzer();
      case "swedish" -> new SwedishAnalyzer();
      case "tamil" -> new TamilAnalyzer();
      case "turkish" -> new TurkishAnalyzer();
      default -> throw new IllegalArgumentException("unknown language: " + language);
    };
  }

  @Override
  public boolean incrementToken() throws IOException {
    if (!input.incrementToken()) {
      return false;
    }
    if (keyword.isKeyword() || term.isEmpty()) {
      return true;
    }
    String word = term.toString();
    try (TokenStream stems = language.tokenStream("", word)) {
      var stem = stems.addAttribute(CharTermAttribute.class);
      stems.reset();
      if (stems.incrementToken()) {
        term.setEmpty().append(stem);
        // Keep a word that the analyzer erases or splits further.
        if (term.isEmpty() || stems.incrementToken()) {
          term.setEmpty().append(word);
        }
      } else {
        term.append(STOP_WORD_SUFFIX);
      }
      stems.end();
    }
    return true;
  }
}
