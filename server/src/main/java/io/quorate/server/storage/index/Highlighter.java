package io.quorate.server.storage.index;

import io.quorate.document.TextQuery;
import io.quorate.proto.v1.Excerpt;
import io.quorate.proto.v1.Piece;
import io.quorate.server.storage.index.TextAnalyzer.Token;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Shows where the words of a search are. */
final class Highlighter {
  private static final int CHARACTERS = 200;

  /** Before the first word. */
  private static final int BEFORE = 40;

  /** Of a text; its rest is not looked at. */
  private static final int READ = 50_000;

  private final List<String> fields;
  private final TextAnalyzer analyzer;
  private final Set<String> wanted = new HashSet<>();

  Highlighter(TextQuery wanted) {
    this.fields = wanted.fields();
    this.analyzer = TextAnalyzer.Version.of(wanted.analyzer()).documents();
    analyzer.queryTokens(wanted.text()).forEach(token -> this.wanted.add(token.term()));
  }

  /** Of the first value with one of the words, for each field that has one. */
  List<Excerpt> of(SortedMap<String, List<String>> texts) {
    var excerpts = new ArrayList<Excerpt>();
    for (String field : fields) {
      for (String text : texts.getOrDefault(field, List.of())) {
        Excerpt excerpt = excerpt(field, text);
        if (excerpt != null) {
          excerpts.add(excerpt);
          break;
        }
      }
    }
    return excerpts;
  }

  private @Nullable Excerpt excerpt(String field, String text) {
    List<Token> found =
        analyzer.tokens(text.substring(0, Math.min(READ, text.length()))).stream()
            .filter(token -> wanted.contains(token.term()))
            .toList();
    if (found.isEmpty()) {
      return null;
    }
    Token first = found.getFirst();
    int most = 0;
    for (int i = 0; i < found.size(); i++) {
      var different = new HashSet<String>();
      int limit = found.get(i).start() + CHARACTERS;
      for (int j = i; j < found.size() && found.get(j).end() < limit; j++) {
        different.add(found.get(j).term());
      }
      if (different.size() > most) {
        most = different.size();
        first = found.get(i);
      }
    }
    int start = first.start() <= BEFORE ? 0 : wordAt(text, first.start() - BEFORE, first.start());
    int end = Math.max(first.end(), start + CHARACTERS);
    end = end >= text.length() ? text.length() : lastGap(text, first.end(), end);
    var excerpt = Excerpt.newBuilder().setField(field);
    int matchStart = start;
    int shown = start;
    for (Token token : found) {
      if (token.start() < start || token.end() > end) {
        continue;
      }
      if (token.start() >= shown) { // otherwise it overlaps the current match and extends it
        piece(excerpt, text.substring(matchStart, shown), true);
        piece(excerpt, text.substring(shown, token.start()), false);
        matchStart = token.start();
      }
      shown = Math.max(shown, token.end());
    }
    piece(excerpt, text.substring(matchStart, shown), true);
    piece(excerpt, text.substring(shown, end), false);
    return excerpt.build();
  }

  private static void piece(Excerpt.Builder excerpt, String text, boolean match) {
    if (!text.isEmpty()) {
      excerpt.addPieces(Piece.newBuilder().setText(text).setMatch(match));
    }
  }

  /** Where the next word begins. */
  private static int wordAt(String text, int from, int latest) {
    for (int i = from; i < latest; i++) {
      if (Character.isWhitespace(text.charAt(i))) {
        return i + 1;
      }
    }
    return latest;
  }

  /** Returns the last whitespace in a range; without any, the last character boundary. */
  private static int lastGap(String text, int earliest, int latest) {
    for (int i = latest; i >= earliest; i--) {
      if (Character.isWhitespace(text.charAt(i))) {
        return i;
      }
    }
    return Character.isLowSurrogate(text.charAt(latest)) ? latest + 1 : latest;
  }
}
