/**
 * Cluster status and the ok-to-stop check. Any node can serve both, with or without a leader: it
 * queries each member for its own status and reports those that do not respond as unreachable.
 * Unknown values are reported as -1 or left unset, never guessed.
 */
@NullMarked
package io.quorate.server.cluster.status;

import org.jspecify.annotations.NullMarked;
