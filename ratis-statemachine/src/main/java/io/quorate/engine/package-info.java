/**
 * The deterministic state machine at the core of Quorate: {@code apply(state, entry) → (state',
 * result)}.
 *
 * <p>{@link io.quorate.engine.Engine} owns the state of one node. It passes each log entry to
 * {@link io.quorate.engine.CommandApplier}, which dispatches the commands to their features. All
 * writes of an entry (data, session results, change log records, the digest and the applied
 * position) form one atomic batch. Readers use a {@link io.quorate.engine.StateView}.
 *
 * <p>Neither this package nor its dependencies may read a clock, a random number generator or the
 * environment. Timestamps and IDs come from the log entry.
 */
@NullMarked
package io.quorate.engine;

import org.jspecify.annotations.NullMarked;
