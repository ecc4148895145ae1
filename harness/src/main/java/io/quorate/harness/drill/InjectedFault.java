package io.quorate.harness.drill;

import java.util.OptionalLong;

/**
 * The moment at which a fault began.
 *
 * @param node that was struck
 * @param led whether it led then
 * @param newLeader whether another must lead before a write can be acknowledged
 * @param atNanos on the clock of the history
 * @param promotedNanos when a promotion was asked for after it, on that clock
 */
public record InjectedFault(
    String node, boolean led, boolean newLeader, long atNanos, OptionalLong promotedNanos) {
  InjectedFault(String node, boolean led, boolean newLeader, long atNanos) {
    this(node, led, newLeader, atNanos, OptionalLong.empty());
  }
}
