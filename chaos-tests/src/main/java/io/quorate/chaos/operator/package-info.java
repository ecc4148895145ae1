/**
 * Simulates an operator who makes common mistakes. Two clusters with the same name run side by side
 * while clients write to them and record the outcomes. The operator wipes and bootstraps clusters
 * again, swaps data directories, moves nodes, starts a node with a duplicate name, and mistypes
 * settings.
 *
 * <p>After each {@link io.quorate.chaos.operator.SimulatedOperatorAction}, the {@link
 * io.quorate.chaos.operator.OperatorEnvironment} checks that every acknowledged write exists in the
 * cluster that acknowledged it, that no client switched clusters without an error, that only groups
 * bootstrapped by the operator accept writes, and that every error message names the cause and a
 * remedy.
 *
 * <p>The seed of an {@link io.quorate.chaos.operator.SimulatedOperatorSession} reproduces its
 * choices, but not its timing.
 */
@NullMarked
package io.quorate.chaos.operator;

import org.jspecify.annotations.NullMarked;
