package io.quorate.client;

import java.util.List;

/**
 * Documents that were written.
 *
 * @param versions which they have now, in their order; none when the concern was LOCAL and they are
 *     not known yet
 */
public record WriteDocumentsResult(List<Long> versions, WriteInfo write) {
  public WriteDocumentsResult {
    versions = List.copyOf(versions);
  }

  /** Of the first; 0 = it is not known. */
  public long version() {
    return versions.isEmpty() ? 0 : versions.get(0);
  }
}
