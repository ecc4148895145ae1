package io.quorate.client;

import java.util.Optional;

/**
 * Reports the result of deleting documents. Immutable.
 *
 * @param deleted the number of deleted documents
 * @param write the acknowledgment of the last write; empty if nothing was written because no
 *     document matched
 */
public record DeleteDocumentsResult(long deleted, Optional<WriteInfo> write) {}
