/**
 * Implements {@code bench/search}, which measures Quorate's vector search and compares it with
 * pgvector, and compares the full-text ranking with plain Lucene.
 */
@NullMarked
package io.quorate.bench.search;

import org.jspecify.annotations.NullMarked;
