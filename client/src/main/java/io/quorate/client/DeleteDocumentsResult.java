package io.quorate.client;

import java.util.Optional;

/** Reports the result of deleting documents. Immutable. */
public interface DeleteDocumentsResult {
  /** Returns the number of deleted documents. */
  long deleted();

  /** Returns the acknowledgment of the last write; empty if no document matched. */
  Optional<WriteInfo> write();
}
