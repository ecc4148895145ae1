/**
 * Implements {@code bench/peers}, which compares the performance of Quorate with other stores.
 *
 * <p>{@code StoreComparisonRunner} measures Quorate and one other {@link
 * io.quorate.bench.peers.BenchmarkedStore} in alternating rounds (A, B, A, B), so that a slowdown
 * of the machine affects both equally. Only these two run at a time, because idle JVMs also use CPU
 * time.
 *
 * <p>A {@link io.quorate.bench.peers.Peer} gets its load from clients in this JVM. {@code
 * QuoratePeer} is the implementation for Quorate. The others are in {@code bench/stores}, outside
 * the default build, and {@code StoreLoader} isolates their libraries from Quorate's. Another
 * commit may have another protocol, so it is a {@code QuorateBuild}, which runs its own load
 * generator. This tree is then measured in the same way.
 */
@NullMarked
package io.quorate.bench.peers;

import org.jspecify.annotations.NullMarked;
