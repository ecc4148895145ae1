package io.quorate.document;

import java.util.List;

/**
 * A full-text query.
 *
 * @param indexed the text fields and language of the collection
 * @param text the search terms, with phrases in quotes
 * @param fields the fields to search
 * @param matchAll whether every term must match; otherwise, documents that match more terms score
 *     higher
 * @param hybrid whether the search also has a vector, in which case having no terms or too many is
 *     not an error
 */
public record TextQuery(
    TextFields indexed, String text, List<String> fields, boolean matchAll, boolean hybrid) {
  public TextQuery {
    fields = List.copyOf(fields);
  }
}
