package io.quorate.client;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Reports the result of a search. Immutable.
 *
 * @param hits the hits, best first; ties are ordered by document ID
 * @param exact whether the hits are guaranteed to be the best in the state that was read
 * @param explanation how the search was executed, if {@linkplain SearchOptions#withExplanation
 *     requested}
 * @param header the response header, which identifies the node that served the read and how fresh
 *     its data was
 */
public record SearchResult(
    List<Hit> hits, boolean exact, Optional<SearchExplanation> explanation, ResponseHeader header) {
  /** Creates a result, copying the list of hits. */
  public SearchResult {
    hits = List.copyOf(hits);
  }

  /**
   * Holds one document that a search found. Immutable.
   *
   * @param score the relevance, where higher is better; it is defined by the {@link DistanceMetric}
   *     for a vector search, by BM25 for a full-text search, and by the fused ranks for a hybrid
   *     search
   * @param distance the distance from the query, where lower is better
   * @param highlights the passages that contain the search terms, at most one per field
   */
  public record Hit(Document document, double score, double distance, List<Highlight> highlights) {
    /** Creates a hit, copying the list of highlights. */
    public Hit {
      highlights = List.copyOf(highlights);
    }
  }

  /**
   * Holds a passage of about 200 characters that contains search terms. Immutable.
   *
   * @param field the name of the text field
   * @param fragments the consecutive fragments of the passage
   */
  public record Highlight(String field, List<Fragment> fragments) {
    /** Creates a highlight, copying the list of fragments. */
    public Highlight {
      fragments = List.copyOf(fragments);
    }

    /**
     * Returns the passage with a marker around each matched term. The passage is not escaped.
     *
     * @param before the text to insert before each match
     * @param after the text to insert after each match
     * @return the marked passage
     */
    public String format(String before, String after) {
      return fragments.stream()
          .map(fragment -> fragment.match() ? before + fragment.text() + after : fragment.text())
          .collect(Collectors.joining());
    }
  }

  /**
   * Holds one fragment of a highlighted passage. Immutable.
   *
   * @param match whether the fragment matches a search term
   */
  public record Fragment(String text, boolean match) {}
}
