/**
 * Acceptance tests that inject faults into clusters of real server processes.
 *
 * <p>A test combines a {@link io.quorate.chaos.cluster.Cluster} of local processes, a load that
 * records acknowledged writes (package {@code load}), and faults that are injected while the load
 * runs (package {@code fault}). It then checks that no acknowledged write is lost, no rejected
 * write is applied, all nodes have the same state, and no node logged an error.
 *
 * <p>Tests of a single behavior are written by hand in this way. In addition, a {@link
 * io.quorate.chaos.scenario.Scenario} runs any {@link io.quorate.chaos.workload.Workload} under any
 * {@link io.quorate.chaos.nemesis.Nemesis} and passes the history to the checkers in {@code
 * io.quorate.checker}, in the style of Jepsen. The {@link io.quorate.chaos.explorer.FaultExplorer}
 * composes overlapping faults at random.
 *
 * <p>Where permitted, the test JVM runs in private network, mount and PID namespaces ({@code
 * lab/bin/java}), so all ports are free, no packet leaves the machine, and no process outlives the
 * tests. Faults that need root check {@link io.quorate.chaos.fault.FaultInjectionPrivileges} first.
 *
 * <p>{@code -Dquorate.full=true} selects the full iteration counts. {@code -Dquorate.seed=N}
 * reproduces the random choices of an earlier run, but not its timing on a shared machine.
 */
@NullMarked
package io.quorate.chaos;

import org.jspecify.annotations.NullMarked;
