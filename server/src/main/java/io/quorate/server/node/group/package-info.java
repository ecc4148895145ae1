/**
 * The replicated groups on this node, opened and found by {@link
 * io.quorate.server.node.group.GroupManager}. Each is a {@link io.quorate.server.node.group.Group},
 * which wires its consensus, state, writes, reads and membership; and what its leader does by
 * itself: it ends leases and sessions whose time is up, and un-sticks idle members, by logged
 * commands, so that every node agrees.
 */
@NullMarked
package io.quorate.server.node.group;

import org.jspecify.annotations.NullMarked;
