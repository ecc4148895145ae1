/**
 * Serves etcd's v3 API on Quorate's own keys. The services translate each request into native
 * reads, writes and watches, which they make through an {@code EtcdCall} with the caller's
 * permissions. They know neither gRPC nor HTTP, and never block. Only the node's wiring depends on
 * this package.
 */
@NullMarked
package io.quorate.server.etcd;

import org.jspecify.annotations.NullMarked;
