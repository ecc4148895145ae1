/** Coordination patterns that recover from failures, built on the client's public API. */
@NullMarked
package io.quorate.client.recipes;

import org.jspecify.annotations.NullMarked;
