/**
 * Replicated cluster metadata: the registered nodes, the settings, the election history, and the
 * first log index of each term.
 */
@NullMarked
package io.quorate.cluster;

import org.jspecify.annotations.NullMarked;
