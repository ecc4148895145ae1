package io.quorate.client;

import java.util.Optional;

/**
 * Documents that were deleted.
 *
 * @param write of the last ones; empty = nothing was written, because nothing matched
 */
public record DeleteDocumentsResult(long deleted, Optional<WriteInfo> write) {}
