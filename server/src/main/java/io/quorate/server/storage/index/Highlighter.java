package io.quorate.server.storage.index;

import io.quorate.document.TextQuery;
import io.quorate.proto.v1.Fragment;
import io.quorate.proto.v1.Highlight;
import io.quorate.server.storage.index.TextAnalyzer.Token;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Builds excerpts of a document's text in which the terms of a search query are highlighted. */
final class Highlighter {
  private static final int EXCERPT_CHARS = 200;

  /** The number of context characters shown before the first match in an excerpt. */
  private static final int LEADING_CONTEXT_CHARS = 40;

  /**
   * The maximum number of characters, counted from the start of a text, that are searched for terms
   * to highlight.
   */
  private static final int MAX_ANALYZED_CHARS = 50_000;

  private final List<String> fields;
  private final TextAnalyzer analyzer;
  private final TextQueryBuilder query;

  Highlighter(TextQuery request) {
    this.fields = request.fields();
    this.analyzer = TextAnalyzer.of(request.indexed().language());
    this.query = new TextQueryBuilder(request);
  }

  /**
   * Returns one excerpt for each searched field that matches, taken from the field's first matching
   * value.
   */
  List<Highlight> of(SortedMap<String, List<String>> texts) {
    var excerpts = new ArrayList<Highlight>();
    for (String field : fields) {
      for (String text : texts.getOrDefault(field, List.of())) {
        Highlight excerpt = excerpt(field, text);
        if (excerpt != null) {
          excerpts.add(excerpt);
          break;
        }
      }
    }
    return excerpts;
  }

  private @Nullable Highlight excerpt(String field, String text) {
    List<Token> found =
        analyzer.tokens(text.substring(0, Math.min(MAX_ANALYZED_CHARS, text.length()))).stream()
            .filter(query::highlights)
            .toList();
    if (found.isEmpty()) {
      return null;
    }
    Token first = found.getFirst();
    int maxDistinctTerms = 0;
    for (int i = 0; i < found.size(); i++) {
      var distinctTerms = new HashSet<String>();
      int limit = found.get(i).start() + EXCERPT_CHARS;
      for (int j = i; j < found.size() && found.get(j).end() < limit; j++) {
        distinctTerms.add(found.get(j).term());
      }
      if (distinctTerms.size() > maxDistinctTerms) {
        maxDistinctTerms = distinctTerms.size();
        first = found.get(i);
      }
    }
    int start =
        first.start() <= LEADING_CONTEXT_CHARS
            ? 0
            : nextWordStart(text, first.start() - LEADING_CONTEXT_CHARS, first.start());
    int end = Math.max(first.end(), start + EXCERPT_CHARS);
    end = end >= text.length() ? text.length() : lastBoundary(text, first.end(), end);
    var excerpt = Highlight.newBuilder().setField(field);
    int matchStart = start;
    int shown = start;
    for (Token token : found) {
      if (token.start() < start || token.end() > end) {
        continue;
      }
      // Words that one punctuation mark joins, as in java.util.Map, form one match.
      boolean joined =
          shown > matchStart
              && token.start() == shown + 1
              && !token.isCjk()
              && !Character.isWhitespace(text.charAt(shown))
              && !Character.isLetterOrDigit(text.charAt(shown));
      if (token.start() >= shown && !joined) {
        addFragment(excerpt, text.substring(matchStart, shown), true);
        addFragment(excerpt, text.substring(shown, token.start()), false);
        matchStart = token.start();
      }
      shown = Math.max(shown, token.end());
    }
    addFragment(excerpt, text.substring(matchStart, shown), true);
    addFragment(excerpt, text.substring(shown, end), false);
    return excerpt.build();
  }

  private static void addFragment(Highlight.Builder excerpt, String text, boolean match) {
    if (!text.isEmpty()) {
      excerpt.addFragments(Fragment.newBuilder().setText(text).setMatch(match));
    }
  }

  /** Returns the start of the first word after {@code from}, but no later than {@code latest}. */
  private static int nextWordStart(String text, int from, int latest) {
    for (int i = from; i < latest; i++) {
      if (Character.isWhitespace(text.charAt(i))) {
        return i + 1;
      }
    }
    return latest;
  }

  /**
   * Returns the position of the last whitespace in a range, or the last character boundary if the
   * range has no whitespace.
   */
  private static int lastBoundary(String text, int earliest, int latest) {
    for (int i = latest; i >= earliest; i--) {
      if (Character.isWhitespace(text.charAt(i))) {
        return i;
      }
    }
    return Character.isLowSurrogate(text.charAt(latest)) ? latest + 1 : latest;
  }
}
