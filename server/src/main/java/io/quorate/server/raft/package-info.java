/**
 * What the rest of a node knows of consensus: who leads, who is a member, how far each of them has
 * come, and that an entry can be proposed. Nothing here knows Ratis, which {@code ratis} puts
 * behind {@link io.quorate.server.raft.Consensus}.
 */
@NullMarked
package io.quorate.server.raft;

import org.jspecify.annotations.NullMarked;
