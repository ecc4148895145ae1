/**
 * A load generator that is independent of any store and of the command line. It can drive and
 * compare any implementation of {@link io.quorate.harness.load.LoadTarget}.
 *
 * <p>{@link io.quorate.harness.load.LoadPlan} defines the operations, and {@link
 * io.quorate.harness.load.SendSchedule} defines when they are sent. {@link
 * io.quorate.harness.load.LoadRun} runs them for a given duration and returns a {@link
 * io.quorate.harness.load.LoadReport}.
 *
 * <p>{@code ClosedLoopGenerator} or {@code OpenLoopGenerator} draws an operation from {@code
 * RandomOperationSender} and sends it to a target. The thread that completes the future records the
 * latency in {@code LoadRecorder} without locking and, in a closed loop, sends the caller's next
 * operation. There is no thread per caller. Once a second, the thread that runs the test takes an
 * {@code IntervalResults} from the recorder and adds it to the {@code IntervalTotals}.
 *
 * <p>Throughput counts the operations that completed within the measurement period. Operations
 * still in flight at its end are awaited and count toward latencies and errors, because omitting
 * them would hide the slowest ones.
 *
 * <p>To avoid coordinated omission, the open loop measures latency from the scheduled send time, so
 * a stall affects every operation scheduled during it. In the closed loop, callers stall along with
 * the store; it measures throughput, and its latencies are those seen by blocking callers.
 */
@NullMarked
package io.quorate.harness.load;

import org.jspecify.annotations.NullMarked;
