/**
 * A thin adapter that translates calls between Apache Ratis, the Raft library, and the engine. The
 * engine does not depend on Ratis; only this package and the server's {@code ratis} package do.
 *
 * <p>Applying entries and term updates run on Ratis's apply thread (the state machine updater). All
 * other callbacks are notifications that are forwarded to the {@link
 * io.quorate.ratis.StateMachineHost}, which must not wait for other threads.
 */
@NullMarked
package io.quorate.ratis;

import org.jspecify.annotations.NullMarked;
