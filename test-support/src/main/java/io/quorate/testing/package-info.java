/** The seeds, counts and timeouts that the tests of all modules share; see docs/testing.md. */
@NullMarked
package io.quorate.testing;

import org.jspecify.annotations.NullMarked;
