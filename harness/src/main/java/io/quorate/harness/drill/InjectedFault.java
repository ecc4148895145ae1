package io.quorate.harness.drill;

import java.util.OptionalLong;

/**
 * Records when and where a fault was injected.
 *
 * @param node the name of the affected node
 * @param wasLeader whether the node was the leader at that time
 * @param newLeader whether a new leader is needed before writes can be acknowledged again
 * @param atNanos the injection time, on the monotonic clock that also timestamps the recorded
 *     client operations
 * @param promotedNanos the time at which the drill requested the promotion of a replica after the
 *     fault, on the same clock
 */
public record InjectedFault(
    String node, boolean wasLeader, boolean newLeader, long atNanos, OptionalLong promotedNanos) {
  InjectedFault(String node, boolean wasLeader, boolean newLeader, long atNanos) {
    this(node, wasLeader, newLeader, atNanos, OptionalLong.empty());
  }
}
