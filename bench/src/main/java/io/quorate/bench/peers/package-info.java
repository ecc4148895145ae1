/**
 * Implements {@code bench/peers}, which compares the performance of Quorate with other stores.
 *
 * <p>A {@link io.quorate.bench.peers.Peer} is a {@link
 * io.quorate.bench.measurement.BenchmarkedStore} that also describes how it performs each row's
 * operation. {@code QuoratePeer} is the implementation for Quorate. The other implementations are
 * in {@code bench/stores}, outside the default build, and {@code StoreLoader} isolates their
 * libraries from Quorate's. {@code StoreComparisonRunner} measures Quorate and each other store
 * alternately.
 */
@NullMarked
package io.quorate.bench.peers;

import org.jspecify.annotations.NullMarked;
