package io.quorate.client;

import java.util.Optional;

/** Reports the result of deleting a key. Immutable. */
public interface DeleteResult {
  /** Returns whether the key existed. */
  boolean deleted();

  /** Returns the deleted record, if it was requested and the key existed. */
  Optional<KeyValue> previous();

  /** Returns the acknowledgment of the write. */
  WriteInfo write();

  /** {@return the revision of the delete, or 0 if the key did not exist} */
  default long revision() {
    return write().revision();
  }
}
