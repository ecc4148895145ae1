package io.quorate.client;

import java.util.Optional;

/**
 * Describes how a node executed a search. Request it with {@link SearchOptions#withExplanation}.
 * Immutable.
 */
public interface SearchExplanation {
  /** Returns the way in which the vectors were searched. */
  Method method();

  /** Returns why the node chose that method, in English; the wording may change. */
  String reason();

  /** Returns the number of vector comparisons, including those of an abandoned graph search. */
  long vectorsCompared();

  /** Returns the initial size of the candidate list, or 0 if no graph was searched. */
  int candidates();

  /** Returns how the filter was evaluated; empty if the search had no filter. */
  Optional<QueryExplanation> filter();

  /** Identifies a way to find the nearest vectors. */
  enum Method {
    /** No vectors were searched, because the request was a pure full-text search. */
    TEXT,
    /** Every vector that may match the filter was compared. */
    EXACT_SCAN,
    /** An HNSW graph was traversed with full-precision vectors. */
    GRAPH,
    /** An HNSW graph was traversed, at least in part with quantized vectors. */
    QUANTIZED_GRAPH,
    /** The server used a method that this version of the client does not know. */
    UNKNOWN
  }
}
