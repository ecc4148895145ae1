package io.quorate.client;

import java.util.List;
import java.util.OptionalLong;

/**
 * Reports the result of writing documents. Immutable.
 *
 * @param versions the new versions, in the order of the documents; empty if the write concern was
 *     {@link WriteConcern#LOCAL} and the versions are not known yet
 * @param write the acknowledgment of the write
 */
public record WriteDocumentsResult(List<Long> versions, WriteInfo write) {
  /** Creates a result, copying the list of versions. */
  public WriteDocumentsResult {
    versions = List.copyOf(versions);
  }

  /** {@return the new version of the first document, or an empty optional if it is not known} */
  public OptionalLong version() {
    return versions.isEmpty() ? OptionalLong.empty() : OptionalLong.of(versions.get(0));
  }

  /** {@return the new revision of the documents} */
  public long revision() {
    return write.revision();
  }
}
