package io.quorate.server.storage.index;

import io.quorate.document.SearchIndex.Touched;
import java.util.List;
import org.apache.lucene.index.DirectoryReader;

/**
 * What searches see of an index. Any thread.
 *
 * @param generation of the state that was followed
 * @param mark which state it is of; of an older one than {@link IndexPosition#asOf} some content
 *     may be missing
 * @param changes that were looked at
 * @param touched the documents that those had changed after the content was put in, oldest first
 */
record IndexSnapshot<C>(
    DirectoryReader reader,
    long generation,
    IndexPosition mark,
    long changes,
    List<Touched> touched,
    C companion) {}
