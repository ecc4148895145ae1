/**
 * The node's gRPC server. Each service adapts protobuf messages to the interfaces {@link
 * io.quorate.server.api.WriteApi} and {@link io.quorate.server.api.ReadApi}, or to the entries of
 * {@link io.quorate.server.admin.AdminCallTable}.
 *
 * <p>Threading: a {@link io.quorate.server.grpc.NonBlockingService} is called on Netty's event
 * loops, and all other services run on platform threads that may block. A client stream is
 * processed entirely on its connection's event loop. Requests are dispatched there, and they are
 * also completed there (see {@link io.quorate.server.api.WriteApi#writeAll}), never on the apply
 * thread.
 *
 * <p>Limits apply to the number of in-flight requests per stream ({@link
 * io.quorate.server.grpc.KvStream#MAX_IN_FLIGHT}), the size of the replies queued for a slow
 * client, and the size of a message. Each constant documents what happens when its limit is
 * reached.
 */
@NullMarked
package io.quorate.server.grpc;

import org.jspecify.annotations.NullMarked;
