/**
 * Provides approximate nearest-neighbor and full-text search. This is the only package that imports
 * Apache Lucene.
 *
 * <p>Indexes are derived data: a background thread builds them from the state and stores them next
 * to it ({@link io.quorate.server.storage.index.CollectionIndex}). A search combines the index with
 * a scan of the documents that changed since, so it neither waits for indexing nor returns stale
 * results ({@link io.quorate.document.SearchIndex}). If no index matches the state, for example
 * right after a full sync, vector searches fall back to brute force and full-text searches are
 * retried shortly afterward. No data depends on an index, and a corrupt index is rebuilt.
 */
@NullMarked
package io.quorate.server.storage.index;

import org.jspecify.annotations.NullMarked;
