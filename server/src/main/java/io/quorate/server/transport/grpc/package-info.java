/**
 * The node's gRPC port: one service per file, adapters between the wire and the ports {@link
 * io.quorate.server.api.WriteApi}, {@link io.quorate.server.api.ReadApi} and {@link
 * io.quorate.server.api.ClusterApi}.
 *
 * <p>Threads: {@link io.quorate.server.transport.grpc.NonBlockingService}s are called on Netty's
 * event loops, everything else on platform threads that may block. What happens on a client's
 * stream happens on the event loop of its connection: what comes is handed on there, and requests
 * are completed there ({@link io.quorate.server.api.WriteApi#writeAll}), never by the apply thread.
 *
 * <p>Bounds: requests in flight per stream ({@link
 * io.quorate.server.transport.grpc.KvStream#MAX_IN_FLIGHT}), bytes of replies that a slow reader
 * leaves unread, one page per scan, the size of a message. What happens at each stands at its
 * constant.
 */
@NullMarked
package io.quorate.server.transport.grpc;

import org.jspecify.annotations.NullMarked;
