/**
 * The seeds, counts, timeouts and HTTP checks that all tests share; see
 * docs/development/testing.md.
 */
@NullMarked
package io.quorate.testing;

import org.jspecify.annotations.NullMarked;
