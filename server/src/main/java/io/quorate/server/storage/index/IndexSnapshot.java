package io.quorate.server.storage.index;

import io.quorate.document.SearchIndex.DocumentUpdate;
import java.util.List;
import org.apache.lucene.index.DirectoryReader;

/**
 * A point-in-time view of an index for searches. Thread-safe.
 *
 * @param generation the generation of the indexed data, which increases whenever a snapshot
 *     replaces the node's data
 * @param position the version of the data that the index reflects; a view older than {@link
 *     IndexPosition#asOf} may have content that the index lacks
 * @param changes the sequence number of the last record read from the change log
 * @param touched the documents that those changes modified and that are not indexed yet, oldest
 *     first
 */
record IndexSnapshot<C>(
    DirectoryReader reader,
    long generation,
    IndexPosition position,
    long changes,
    List<DocumentUpdate> touched,
    C auxiliaryData) {}
