/**
 * Starts, stops and queries clusters of real server processes, and checks their invariants at the
 * end of every test.
 */
@NullMarked
package io.quorate.chaos.cluster;

import org.jspecify.annotations.NullMarked;
