package io.quorate.client;

import java.util.List;
import java.util.OptionalLong;

/** Reports the result of writing documents. Immutable. */
public interface WriteDocumentsResult {
  /**
   * Returns the new versions, in the order of the documents; empty if the write concern was {@link
   * WriteConcern#LOCAL} and the versions are not known yet.
   */
  List<Long> versions();

  /** Returns the acknowledgment of the write. */
  WriteInfo write();

  /** {@return the new version of the first document, or an empty optional if it is not known} */
  default OptionalLong version() {
    return versions().isEmpty() ? OptionalLong.empty() : OptionalLong.of(versions().get(0));
  }

  /** {@return the new revision of the documents} */
  default long revision() {
    return write().revision();
  }
}
