package io.quorate.server.storage.index;

import io.quorate.command.InvalidCommandException;
import io.quorate.document.TextQuery;
import io.quorate.server.storage.index.TextAnalyzer.Token;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.BoostQuery;
import org.apache.lucene.search.ConstantScoreQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.PhraseQuery;
import org.apache.lucene.search.Query;

/** Parses the text of one search, and builds its Lucene query. */
final class TextQueryBuilder {
  /**
   * Matches a quoted phrase or a single word in the query text. Unpaired quotes and inch signs are
   * ignored.
   */
  private static final Pattern PART =
      Pattern.compile("(?<!\\d)\"([^\"]*)\"|[^\\s\"]+", Pattern.UNICODE_CHARACTER_CLASS);

  private static final int MAX_WORDS = 256;

  /** The maximum number of distinct terms and term pairs. The rest of the query is ignored. */
  private static final int MAX_TERMS = 1_024;

  /**
   * The maximum number of clauses in a Lucene query, which exceeds the worst case for 16 fields.
   */
  private static final int MAX_CLAUSES = 1 << 18;

  /**
   * The weight of a literal and of each pair of its words. It is low because the words count too,
   * and a hyphenated word must not outweigh the rest of a question.
   */
  private static final float PUNCTUATION_WEIGHT = 0.1f;

  static {
    IndexSearcher.setMaxClauseCount(MAX_CLAUSES);
  }

  /** A term or a phrase, with positions that start at 0. */
  private record Clause(List<String> terms, List<Integer> positions) {
    static Clause of(List<Token> tokens) {
      int first = tokens.getFirst().position();
      return new Clause(
          tokens.stream().map(Token::term).toList(),
          tokens.stream().map(token -> token.position() - first).toList());
    }

    /** Returns a phrase query, which Lucene rewrites to a term query if it has one term. */
    Query in(String field) {
      var phrase = new PhraseQuery.Builder();
      for (int i = 0; i < terms.size(); i++) {
        phrase.add(new Term(field, terms.get(i)), positions.get(i));
      }
      return phrase.build();
    }
  }

  private final TextQuery request;

  // Each repetition of a clause adds to its weight. Only the words, which include quoted phrases,
  // decide whether a document matches.
  private final Map<Clause, Float> words = new LinkedHashMap<>();
  private final Map<Clause, Float> pairs = new LinkedHashMap<>();
  private final Map<Clause, Float> literals = new LinkedHashMap<>();

  private final Set<String> highlighted = new HashSet<>();
  private int wordCount;

  /**
   * Parses a query.
   *
   * @throws InvalidCommandException if the text has no words or too many, unless the search is
   *     hybrid
   */
  TextQueryBuilder(TextQuery request) {
    this.request = request;
    // Analyze the text as a whole, like a document, because word boundaries depend on the context.
    List<Token> tokens = TextAnalyzer.of(request.indexed().language()).tokens(request.text());
    boolean onlyStopWords = tokens.stream().allMatch(Token::isStopWord);
    int end = 0;
    for (Matcher part = PART.matcher(request.text()); part.find(); ) {
      wordCount += part.group().split("\\s+", -1).length;
      if (wordCount > MAX_WORDS) {
        if (request.hybrid()) {
          break;
        }
        throw new InvalidCommandException("a search accepts at most " + MAX_WORDS + " words");
      }
      int start = end;
      while (end < tokens.size() && tokens.get(end).start() < part.end()) {
        end++;
      }
      if (part.group(1) != null) {
        addPhrase(tokens.subList(start, end));
      } else {
        addWords(tokens.subList(start, end), onlyStopWords);
      }
      for (Token literal : TextAnalyzer.literals(part.group())) {
        add(literals, List.of(literal), PUNCTUATION_WEIGHT);
      }
    }
    if (words.isEmpty() && !request.hybrid()) {
      throw new InvalidCommandException("\"" + request.text() + "\" has no word to search for");
    }
  }

  private void addPhrase(List<Token> tokens) {
    add(words, tokens.stream().filter(token -> !token.isBigram()).toList(), 1);
    TextAnalyzer.significant(tokens).forEach(token -> highlighted.add(token.term()));
  }

  /**
   * Adds the tokens of a text without spaces, and each pair of adjacent tokens. CJK tokens need no
   * pairs, because they are indexed as bigrams.
   */
  private void addWords(List<Token> tokens, boolean includeStopWords) {
    Token previous = null;
    for (Token token : TextAnalyzer.significant(tokens)) {
      if (words.size() + pairs.size() >= MAX_TERMS) {
        return;
      }
      if (token.isStopWord() && !includeStopWords) {
        continue;
      }
      add(words, List.of(token), 1);
      highlighted.add(token.term());
      if (previous != null && !previous.isCjk() && !token.isCjk()) {
        add(
            pairs,
            List.of(previous, token),
            previous.end() == token.start() ? 1 : PUNCTUATION_WEIGHT);
      }
      previous = token;
    }
  }

  private static void add(Map<Clause, Float> clauses, List<Token> tokens, float weight) {
    if (!tokens.isEmpty()) {
      clauses.merge(Clause.of(tokens), weight, Float::sum);
    }
  }

  boolean highlights(Token token) {
    return highlighted.contains(token.term());
  }

  /** Builds the query, which matches nothing if a hybrid search has no words. */
  Query build(LiveDocsSearcher searcher) throws IOException {
    Occur occur = request.matchAll() ? Occur.MUST : Occur.SHOULD;
    Query exact = combine(literals, TextIndex.LITERALS, Occur.SHOULD);
    if (wordCount == 1 && !literals.isEmpty()) {
      // The query is one literal. Its documents precede all others, however long they are.
      exact =
          new BoostQuery(
              new ConstantScoreQuery(exact), maxScore(words, searcher) + maxScore(pairs, searcher));
    }
    return new BooleanQuery.Builder()
        .add(combine(words, TextIndex.WORDS, occur), Occur.MUST)
        .add(combine(pairs, TextIndex.WORDS, Occur.SHOULD), Occur.SHOULD)
        .add(exact, Occur.SHOULD)
        .build();
  }

  /** Returns a query in which each clause may match in any of the searched fields. */
  private Query combine(Map<Clause, Float> clauses, String prefix, Occur occur) {
    var all = new BooleanQuery.Builder();
    clauses.forEach((clause, weight) -> {
      var any = new BooleanQuery.Builder();
      for (String name : request.fields()) {
        any.add(new BoostQuery(clause.in(prefix + name), weight), Occur.SHOULD);
      }
      all.add(any.build(), occur);
    });
    return all.build();
  }

  private float maxScore(Map<Clause, Float> clauses, LiveDocsSearcher searcher) throws IOException {
    float sum = 0;
    for (var clause : clauses.entrySet()) {
      for (String term : clause.getKey().terms()) {
        sum +=
            clause.getValue()
                * searcher.maxScore(new Term(TextIndex.WORDS + request.fields().getFirst(), term));
      }
    }
    return sum * request.fields().size();
  }
}
