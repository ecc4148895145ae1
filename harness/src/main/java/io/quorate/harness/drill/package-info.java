/**
 * Implements {@code quorate drill}, which injects faults and measures their effect on clients.
 *
 * <p>{@link io.quorate.harness.drill.DrillRun} checks that the cluster can tolerate the fault
 * ({@code ClusterHealth}) and starts a {@code DrillWorkload}, whose client records a history. For
 * each planned fault, it injects the fault, waits until writes are acknowledged again, keeps the
 * fault active briefly, reverts it, and waits for the cluster to recover. It then stops the
 * workload, reads every key once more, deletes the keys and computes the results.
 *
 * <p>All figures about requests, gaps and writes are computed afterward from the history file
 * ({@code DrillMeasurements}, {@code WriteAudit} and the checkers in {@code io.quorate.checker})
 * rather than from counters, so they can be reproduced. Election timings come from the cluster's
 * own records.
 *
 * <p>{@link io.quorate.harness.drill.RollingRestart} implements {@code quorate restart} with the
 * same safety checks, but without a workload.
 *
 * <p>The threads involved are the caller's, the workload's and the JVM shutdown hook. {@link
 * io.quorate.harness.drill.CleanupStack} ensures that fault injection and cleanup never run
 * concurrently.
 */
@NullMarked
package io.quorate.harness.drill;

import org.jspecify.annotations.NullMarked;
