/** Microbenchmarks, and performance comparisons with other commits and other stores. */
@NullMarked
package io.quorate.bench;

import org.jspecify.annotations.NullMarked;
