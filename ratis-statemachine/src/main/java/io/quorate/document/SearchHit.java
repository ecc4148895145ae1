package io.quorate.document;

import io.quorate.command.Bytes;
import java.util.Comparator;

/**
 * A document found by a search.
 *
 * @param score the relevance score; higher is better
 */
public record SearchHit(double score, Bytes id) {
  /**
   * Orders hits by descending score and breaks ties by ID, so that the order is the same on every
   * node.
   */
  public static final Comparator<SearchHit> ORDER =
      Comparator.comparingDouble(SearchHit::score).reversed().thenComparing(SearchHit::id);
}
