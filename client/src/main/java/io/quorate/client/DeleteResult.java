package io.quorate.client;

import java.util.Optional;

/**
 * Reports the result of deleting a key. Immutable.
 *
 * @param deleted whether the key existed
 * @param previous the deleted record, if it was requested and the key existed
 * @param write the acknowledgment of the write
 */
public record DeleteResult(boolean deleted, Optional<KeyValue> previous, WriteInfo write) {

  /** {@return the revision of the delete, or 0 if the key did not exist} */
  public long revision() {
    return write.revision();
  }
}
