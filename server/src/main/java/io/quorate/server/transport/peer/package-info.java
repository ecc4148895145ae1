/**
 * Node to node, without Ratis: one stream per ordered pair of nodes carries forwarded writes,
 * questions for terms and read indexes, status and progress, and tells at once when a peer's
 * process dies.
 *
 * <p>The asking side is {@link io.quorate.server.transport.peer.PeerConnectionManager}: one {@code
 * PeerConnection} per peer, opened at the start, thrown away with its channel when it breaks and
 * opened anew after a short back-off of our own (gRPC's grows to minutes). A stream begins with a
 * hello in both directions, so no question reaches a node that took over a peer's address, and a
 * question counts as sent only after the other process has answered. What was never sent has had no
 * effect; what was sent and not answered is unknown: {@link
 * io.quorate.server.transport.peer.PeerConnectionException} tells the two apart.
 *
 * <p>The answering side is {@link io.quorate.server.transport.peer.PeerRequestDispatcher}, behind
 * {@link io.quorate.server.transport.peer.NodeService} with the other calls between nodes. Neither
 * side blocks a thread.
 */
@NullMarked
package io.quorate.server.transport.peer;

import org.jspecify.annotations.NullMarked;
