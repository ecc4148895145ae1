/**
 * Implements {@code bench/search}, which measures Quorate's vector search and compares it with
 * pgvector.
 */
@NullMarked
package io.quorate.bench.search;

import org.jspecify.annotations.NullMarked;
