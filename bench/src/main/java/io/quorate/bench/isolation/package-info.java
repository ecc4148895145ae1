/** Measures how one client affects another. */
@NullMarked
package io.quorate.bench.isolation;

import org.jspecify.annotations.NullMarked;
