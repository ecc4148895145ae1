/**
 * The replication groups on this node. {@link io.quorate.server.node.group.GroupManager} opens
 * groups and looks them up by ID. Each {@link io.quorate.server.node.group.Group} wires together
 * its consensus, state, writes, reads and membership.
 *
 * <p>This package also contains the leader's background tasks, which expire leases and sessions and
 * unblock lagging members while the cluster is idle. These tasks act by proposing commands, so
 * every node applies the same changes.
 */
@NullMarked
package io.quorate.server.node.group;

import org.jspecify.annotations.NullMarked;
