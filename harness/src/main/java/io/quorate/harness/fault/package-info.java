/**
 * The faults that drills inject. Each is one real, reversible {@link
 * io.quorate.harness.fault.Fault}.
 *
 * <p>{@code unsupportedReason} checks the prerequisites without changing anything, so a drill can
 * be rejected before it starts. {@code undo} reverts whatever has taken effect. It may be called at
 * any time, including before {@code inject}, after a partial injection, and from another thread
 * when the drill is interrupted. Faults that would persist after the drill process exits (a paused
 * node, packet filter rules, a frozen file system) also start a {@link
 * io.quorate.harness.fault.FaultRevertWatchdog}, which reverts them if the drill is killed.
 *
 * <p>Process, network and disk faults require a local cluster ({@code io.quorate.harness.local}).
 * Leadership transfers use the admin API and work on any cluster.
 */
@NullMarked
package io.quorate.harness.fault;

import org.jspecify.annotations.NullMarked;
