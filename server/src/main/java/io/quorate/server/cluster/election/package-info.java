/**
 * Leadership transfers, and the election history that explains every planned or unplanned leader
 * change.
 *
 * <p>The leader announces a transfer to all members before it begins ({@link
 * io.quorate.server.cluster.election.StepDownAnnouncer}), so that the next leader can distinguish
 * it from a failure. The announcement is best effort: if it is lost, the change is recorded as a
 * timeout, and nothing else is affected.
 *
 * <p>An outage begins at the last contact with a leader that could commit writes. Every voter
 * reports how long ago that was, so no clocks are compared. {@code detected_ms} runs from then
 * until the new leader becomes a candidate, {@code elected_ms} until it wins the election, and
 * {@code unavailable_ms} from the start of the outage until it is ready to serve.
 *
 * <p>The cause of a failure is derived from measurements. The new leader ({@link
 * io.quorate.server.cluster.election.ElectionRecorder}) asks every voter to probe the old leader's
 * process ({@link io.quorate.server.cluster.election.LeaderFailureReport}). A refused connection
 * means that the process has exited. An accepted connection without a response means that it is
 * paused. A connection that is neither accepted nor refused means that it is unreachable. An old
 * leader that recovers has better information and reports its own diagnosis ({@link
 * io.quorate.server.cluster.election.LeadershipLossReporter}). A second record for the same term
 * then replaces the first.
 */
@NullMarked
package io.quorate.server.cluster.election;

import org.jspecify.annotations.NullMarked;
