package io.quorate.server.storage.index;

import io.quorate.command.InvalidCommandException;
import io.quorate.document.TextQuery;
import io.quorate.server.storage.index.TextAnalyzer.Token;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.PhraseQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;

/** Builds the Lucene query for the text of a search. An instance builds one query. */
final class TextQueryBuilder {
  /**
   * Matches a quoted phrase or a single word in the query text. Unpaired quotes and inch signs are
   * ignored.
   */
  private static final Pattern PART =
      Pattern.compile("(?<!\\d)\"([^\"]*)\"|[^\\s\"]+", Pattern.UNICODE_CHARACTER_CLASS);

  /** Matches writing systems that do not separate words with spaces, such as Chinese and Thai. */
  private static final Pattern UNSPACED =
      Pattern.compile(
          "[\\p{IsHan}\\p{IsHiragana}\\p{IsKatakana}\\p{IsHangul}"
              + "\\p{IsThai}\\p{IsLao}\\p{IsKhmer}\\p{IsMyanmar}]");

  private static final int MAX_WORDS = 256;

  /**
   * The maximum number of distinct terms and term pairs taken from query text in a language written
   * without spaces. The rest of that text is ignored.
   */
  private static final int MAX_TERMS = 1_024;

  /**
   * The maximum number of clauses in a Lucene query. It is large enough for the worst case: two
   * clauses (whole and split) per field for each character of the longest allowed query.
   */
  private static final int MAX_CLAUSES = 1 << 18;

  static {
    IndexSearcher.setMaxClauseCount(MAX_CLAUSES);
  }

  private final TextQuery request;

  /**
   * The Lucene clauses for the words of the query. A document must match every clause if the search
   * request requires all words.
   */
  private final Set<Query> words = new LinkedHashSet<>();

  /**
   * The optional phrase clauses for adjacent tokens in text written without spaces. They raise a
   * document's score but are not required to match.
   */
  private final Set<Query> pairs = new LinkedHashSet<>();

  private TextQueryBuilder(TextQuery request) {
    this.request = request;
  }

  /**
   * Builds the query.
   *
   * @throws InvalidCommandException if the text has no words or too many, unless the search is
   *     hybrid
   */
  static Query of(TextQuery request) {
    return new TextQueryBuilder(request).build();
  }

  private Query build() {
    int count = 0;
    for (Matcher next = PART.matcher(request.text()); next.find(); ) {
      count += next.group().split("\\s+", -1).length;
      if (count > MAX_WORDS) {
        if (request.hybrid()) {
          break;
        }
        throw new InvalidCommandException("a search accepts at most " + MAX_WORDS + " words");
      }
      if (next.group(1) != null) {
        add(words, forms(next.group(1)), TextQueryBuilder::phrase);
      } else if (UNSPACED.matcher(next.group()).find()) {
        addUnspaced(next.group());
      } else {
        add(words, forms(next.group()), TextQueryBuilder::allTerms);
      }
    }
    if (words.isEmpty() && !request.hybrid()) {
      throw new InvalidCommandException("\"" + request.text() + "\" has no word to search for");
    }
    // A hybrid (text and vector) search may have no words. The Lucene query then has no clauses and
    // matches nothing.
    var query = new BooleanQuery.Builder();
    words.forEach(word -> query.add(word, request.matchAll() ? Occur.MUST : Occur.SHOULD));
    pairs.forEach(pair -> query.add(pair, Occur.SHOULD));
    return query.build();
  }

  /**
   * Adds clauses for text written without spaces: one for each token, and a phrase for each pair of
   * adjacent tokens. CJK tokens need no such phrases, because they are indexed as bigrams.
   */
  private void addUnspaced(String text) {
    Token previous = null;
    for (Token token : TextAnalyzer.WHOLE_WORDS.queryTokens(text)) {
      if (words.size() + pairs.size() >= MAX_TERMS) {
        return;
      }
      if (token.isUnigram() || token.isBigram()) {
        add(words, List.of(List.of(token)), TextQueryBuilder::allTerms);
        continue;
      }
      add(words, forms(text.substring(token.start(), token.end())), TextQueryBuilder::allTerms);
      if (previous != null && previous.end() == token.start()) {
        add(pairs, forms(text.substring(previous.start(), token.end())), TextQueryBuilder::phrase);
      }
      previous = token;
    }
  }

  /**
   * Returns two tokenizations of the text: one in which identifiers such as {@code getUserById} are
   * split into parts, and one in which they are kept whole.
   */
  private List<List<Token>> forms(String text) {
    return Stream.of(TextAnalyzer.PARTS, TextAnalyzer.WHOLE_WORDS)
        .map(analyzer -> analyzer.tokens(text).stream().filter(each -> !each.isBigram()).toList())
        .filter(tokens -> !tokens.isEmpty())
        .toList();
  }

  /**
   * Adds a clause that matches any of the given tokenizations of a word or phrase, in any of the
   * searched fields.
   */
  private void add(
      Set<Query> clauses,
      List<List<Token>> forms,
      BiFunction<String, List<Token>, Query> multiTermQuery) {
    var alternatives = new LinkedHashSet<Query>();
    for (List<Token> tokens : forms) {
      for (String name : request.fields()) {
        String field = TextIndex.field(name);
        alternatives.add(
            tokens.size() == 1
                ? term(field, tokens.getFirst())
                : multiTermQuery.apply(field, tokens));
      }
    }
    if (!alternatives.isEmpty()) {
      var any = new BooleanQuery.Builder();
      alternatives.forEach(alternative -> any.add(alternative, Occur.SHOULD));
      clauses.add(any.build());
    }
  }

  private static Query term(String field, Token token) {
    return new TermQuery(new Term(field, token.term()));
  }

  private static Query allTerms(String field, List<Token> tokens) {
    var all = new BooleanQuery.Builder();
    tokens.forEach(token -> all.add(term(field, token), Occur.MUST));
    return all.build();
  }

  private static Query phrase(String field, List<Token> tokens) {
    var phrase = new PhraseQuery.Builder();
    tokens.forEach(token -> phrase.add(new Term(field, token.term()), token.position()));
    return phrase.build();
  }
}
