/**
 * The health of a member, derived from the work that it gets done
 * (docs/development/design/health.md).
 *
 * <p>{@link io.quorate.server.health.HealthMonitor} collects the faults of this member from its
 * log, its {@link io.quorate.server.health.PeerLinks} and its {@link
 * io.quorate.server.health.ReadProbe}, on the thread {@code quorate-health}. The {@link
 * io.quorate.server.health.Watchdog} adds blocked threads and the disk, on a thread that takes no
 * locks. {@link io.quorate.server.health.LeaderAssessment} decides whether a faulty leader is
 * replaced, and {@link io.quorate.server.health.MemberHealth} answers the probes.
 */
@NullMarked
package io.quorate.server.health;

import org.jspecify.annotations.NullMarked;
