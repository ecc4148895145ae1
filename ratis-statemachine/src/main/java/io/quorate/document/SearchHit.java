package io.quorate.document;

import io.quorate.command.Bytes;
import java.util.Comparator;

/**
 * A document that a search has found.
 *
 * @param score higher is better
 */
public record SearchHit(double score, Bytes id) {
  /** Best first, equally good ones by id: the same order on every node. */
  public static final Comparator<SearchHit> ORDER =
      Comparator.comparingDouble(SearchHit::score).reversed().thenComparing(SearchHit::id);
}
