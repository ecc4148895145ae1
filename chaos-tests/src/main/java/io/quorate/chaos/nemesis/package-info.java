/**
 * Nemeses in the style of Jepsen. Each nemesis declares its impact, so that random combinations
 * never exceed the faults that Quorate is designed to tolerate.
 *
 * <p>A {@link io.quorate.chaos.nemesis.Nemesis} injects a fault and returns an action that heals
 * it. Its {@link io.quorate.chaos.nemesis.FaultImpact} states how many nodes become unavailable and
 * how many lose acknowledged data. A test expects progress only while a majority is available, and
 * never destroys the data of a quorum.
 *
 * <p>Two nemeses can be active together only if they use different kinds of {@link
 * io.quorate.chaos.nemesis.FaultMechanism}, and they never target the same node: each reserves its
 * target in the {@link io.quorate.chaos.nemesis.NemesisContext} and releases it when the fault is
 * healed.
 *
 * <p>The underlying mechanisms (packet filters, file systems and clocks) are in {@link
 * io.quorate.chaos.fault}.
 */
@NullMarked
package io.quorate.chaos.nemesis;

import org.jspecify.annotations.NullMarked;
