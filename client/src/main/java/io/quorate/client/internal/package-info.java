/**
 * The implementation of the Java client. This package is not part of the public API, and it is the
 * only one that depends on gRPC. Outside it, only the subclasses of {@code WrappedValue} use
 * protobuf.
 *
 * <p>A blocking put passes from {@code KvImpl} through {@code ClientContext} to {@code KvCalls},
 * which builds the request and submits it to {@code CallDispatcher}. On the event loop, {@code
 * CallRouter} picks a node (normally the leader), {@code SessionManager} assigns a sequence number,
 * and {@code Connection} queues the request and sends it as soon as the stream is writable. The
 * response returns through {@code CallDispatcher} to {@code KvCalls}, which decodes the result for
 * the waiting thread.
 *
 * <p>Each client has one {@link io.quorate.client.internal.ClientEventLoop}, whose thread also
 * performs the socket I/O and may be shared with other clients. Calls, sessions, members and
 * connections are confined to that thread and need no locks; application threads only add calls to
 * a queue. Futures of the asynchronous API complete on a separate thread so that application code
 * cannot stall the event loop. Blocking calls are woken directly by the event loop.
 */
@NullMarked
package io.quorate.client.internal;

import org.jspecify.annotations.NullMarked;
