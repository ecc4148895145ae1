/**
 * Warms up the failover code path once after startup. On a follower that has never been the leader,
 * the candidate, leader and client-handling code is neither loaded nor JIT-compiled at the moment
 * when all clients are waiting for it. The warm-up shortens the first failover by about a quarter;
 * compare {@code bench/failover} with {@code election.warm_up=false}.
 *
 * <p>The warm-up runs the real components, from the broken peer connection to the reply on a
 * client's stream, in a temporary group of three voters inside this JVM. It does not touch the
 * node's own log, state or ports. The group's six ports are on the loopback interface, use the
 * node's TLS mode and certificates, and admit only callers that the node would accept as other
 * nodes.
 */
@NullMarked
package io.quorate.server.warmup;

import org.jspecify.annotations.NullMarked;
