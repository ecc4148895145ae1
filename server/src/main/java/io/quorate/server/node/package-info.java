/** Starts and stops a node, and wires its ports to its replication group. */
@NullMarked
package io.quorate.server.node;

import org.jspecify.annotations.NullMarked;
