/**
 * Document collections. A document has metadata, which filters are evaluated against, and
 * optionally a vector for nearest-neighbor search.
 *
 * <p>{@link io.quorate.document.DocumentTable} applies writes, and {@link
 * io.quorate.document.DocumentQuery} serves reads. Vectors are stored separately from metadata, so
 * that a scan of one does not have to read the other. The metadata, the vector and the field
 * indexes are updated atomically by one log entry, so a search is consistent with the state it
 * reads, on every node.
 */
@NullMarked
package io.quorate.document;

import org.jspecify.annotations.NullMarked;
