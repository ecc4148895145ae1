/**
 * Drops, holds, repeats and releases the messages between nodes that run in this JVM. The nodes use
 * their real ports, and the faults are injected by interceptors on the receiving side, so that a
 * held message is still delivered after its sender has given up or died.
 */
@NullMarked
package io.quorate.chaos.network;

import org.jspecify.annotations.NullMarked;
