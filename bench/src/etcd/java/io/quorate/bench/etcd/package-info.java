/**
 * Benchmark adapter for etcd. The server comes from Debian's package. The client is a minimal gRPC
 * stub, so that the results reflect etcd rather than the adapter.
 */
@NullMarked
package io.quorate.bench.etcd;

import org.jspecify.annotations.NullMarked;
