package io.quorate.document;

import java.util.List;

/**
 * What words a search is for.
 *
 * @param text words, and phrases in quotes
 * @param fields in which they are looked for
 * @param all each of them must be there; else the more, the better
 * @param analyzer the version of the collection's text analyzer
 * @param hybrid the search also has a vector, so a text with no words or too many is not an error
 */
public record TextQuery(
    String text, List<String> fields, boolean all, int analyzer, boolean hybrid) {
  public TextQuery {
    fields = List.copyOf(fields);
  }
}
