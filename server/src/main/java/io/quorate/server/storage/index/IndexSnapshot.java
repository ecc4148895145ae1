package io.quorate.server.storage.index;

import io.quorate.document.SearchIndex.DocumentUpdate;
import java.util.List;
import org.apache.lucene.index.DirectoryReader;

/**
 * A point-in-time view of an index for searches. Thread-safe.
 *
 * @param generation the generation of the state that the index follows
 * @param position the position of the index; content of a state older than {@link
 *     IndexPosition#asOf} may be missing
 * @param changes the counter of the last change read from the change log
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
