package io.quorate.client;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The best documents.
 *
 * @param hits best first; equally good ones by id
 * @param exact no better document exists in the state that was read
 */
public record SearchResult(List<Hit> hits, boolean exact, ResponseHeader evidence) {
  public SearchResult {
    hits = List.copyOf(hits);
  }

  /**
   * A document that was found.
   *
   * @param score higher is better: of vectors see {@link DistanceMetric}, of words BM25, of both a
   *     sum of what the two ranks are worth
   * @param distance lower is better
   * @param excerpts where the words are that were searched for; one at most of each field
   */
  public record Hit(Document document, double score, double distance, List<Excerpt> excerpts) {
    public Hit {
      excerpts = List.copyOf(excerpts);
    }
  }

  /** Some 200 characters of a field, in pieces. */
  public record Excerpt(String field, List<Piece> pieces) {
    public Excerpt {
      pieces = List.copyOf(pieces);
    }

    /** With something before and after each word that was searched for. */
    public String marked(String before, String after) {
      return pieces.stream()
          .map(piece -> piece.match() ? before + piece.text() + after : piece.text())
          .collect(Collectors.joining());
    }
  }

  /**
   * A part of an excerpt.
   *
   * @param match it is a word that was searched for
   */
  public record Piece(String text, boolean match) {}
}
