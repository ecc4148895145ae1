/**
 * Implements {@code bench/search}, which compares Quorate's vector search with ArcadeDB, Lucene and
 * hnswlib.
 */
@NullMarked
package io.quorate.bench.search;

import org.jspecify.annotations.NullMarked;
