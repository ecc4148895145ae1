/**
 * Runs workloads under nemeses and checks the recorded histories, in the style of Jepsen.
 *
 * <p>A {@link io.quorate.chaos.scenario.Scenario} starts a cluster and its workloads, and then runs
 * the nemeses one or two at a time. After healing all faults, it performs final reads and checks
 * that the histories are valid, the nodes have the same state, no node logged an error that its
 * phase does not explain, and no process is left running.
 *
 * <p>A fault without concurrent operations tests nothing. Each fault therefore opens a {@link
 * io.quorate.chaos.scenario.WorkloadProgressCheck}, in which every workload must complete a minimum
 * number of operations. The window stays open longer for faults that take effect gradually. Each
 * run leaves its histories, logs and report in a directory named after the scenario.
 */
@NullMarked
package io.quorate.chaos.scenario;

import org.jspecify.annotations.NullMarked;
