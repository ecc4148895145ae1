/** Implements {@code bench/sizing}, which measures how a node's costs grow with its keys. */
@NullMarked
package io.quorate.bench.sizing;

import org.jspecify.annotations.NullMarked;
