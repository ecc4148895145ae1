/**
 * Finds near vectors without comparing all, and words, with Apache Lucene, which nobody else
 * imports.
 *
 * <p>An index is derived: it is made of the state, on a thread of its own, and lies beside it
 * ({@link io.quorate.server.storage.index.CollectionIndex}). A search takes what the index has and
 * looks itself at those documents that have changed since, so it never waits for the index, and is
 * never behind ({@link io.quorate.document.SearchIndex}). Where there is no index that fits,
 * because the node has just received another state, say, all vectors are compared, and words are
 * searched for a little later. So no data depends on an index, and one that is damaged is made
 * anew.
 */
@NullMarked
package io.quorate.server.storage.index;

import org.jspecify.annotations.NullMarked;
