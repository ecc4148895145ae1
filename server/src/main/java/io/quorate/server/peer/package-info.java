/**
 * Node-to-node communication outside Ratis. One gRPC stream per ordered pair of nodes carries
 * forwarded writes, term and read index requests, and status and progress reports. The stream also
 * reveals immediately when a peer's process dies.
 *
 * <p>The client side is {@link io.quorate.server.peer.PeerConnectionManager}, which opens one
 * {@code PeerConnection} per peer at startup. A broken stream is discarded together with its
 * channel and reopened after a short backoff, because gRPC's own backoff grows to minutes.
 *
 * <p>A stream begins with a handshake in which both sides send a hello, so no request reaches a
 * different node that now has the peer's address. Requests are sent only after the handshake. A
 * request that was never sent had no effect, whereas the outcome of a request that was sent but got
 * no response is unknown. {@link io.quorate.server.peer.PeerConnectionException} distinguishes the
 * two cases.
 *
 * <p>The server side is {@link io.quorate.server.peer.PeerRequestDispatcher}, reached through
 * {@code NodeService}, which also serves the other node-to-node RPCs. Neither side blocks a thread.
 */
@NullMarked
package io.quorate.server.peer;

import org.jspecify.annotations.NullMarked;
