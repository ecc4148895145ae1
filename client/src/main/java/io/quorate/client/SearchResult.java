package io.quorate.client;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Reports the result of a search. Immutable. */
public interface SearchResult {
  /** Returns the hits, best first; ties are ordered by document ID. */
  List<Hit> hits();

  /** Returns whether the hits are guaranteed to be the best in the state that was read. */
  boolean exact();

  /** Returns how the search ran, if {@linkplain SearchOptions#withExplanation requested}. */
  Optional<SearchExplanation> explanation();

  /** Returns the header, which identifies the serving node and the freshness of its data. */
  ResponseHeader header();

  /** Holds one document that a search found. Immutable. */
  interface Hit {
    /** Returns the document. */
    Document document();

    /**
     * Returns the relevance, where higher is better; it is defined by the {@link DistanceMetric}
     * for a vector search, by BM25 for a full-text search, and by the fused ranks for a hybrid
     * search.
     */
    double score();

    /** Returns the distance from the query, where lower is better. */
    double distance();

    /** Returns the passages that contain the search terms, at most one per field. */
    List<Highlight> highlights();
  }

  /** Holds a passage of about 200 characters that contains search terms. Immutable. */
  interface Highlight {
    /** Returns the name of the text field. */
    String field();

    /** Returns the consecutive fragments of the passage. */
    List<Fragment> fragments();

    /**
     * Returns the passage with a marker around each matched term. The passage is not escaped.
     *
     * @param before the text to insert before each match
     * @param after the text to insert after each match
     * @return the marked passage
     */
    default String format(String before, String after) {
      return fragments().stream()
          .map(fragment -> fragment.match() ? before + fragment.text() + after : fragment.text())
          .collect(Collectors.joining());
    }
  }

  /** Holds one fragment of a highlighted passage. Immutable. */
  interface Fragment {
    /** Returns the text. */
    String text();

    /** Returns whether the fragment matches a search term. */
    boolean match();
  }
}
