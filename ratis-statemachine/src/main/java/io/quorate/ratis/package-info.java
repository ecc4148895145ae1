/**
 * A thin adapter that translates calls between Ratis and the engine. The engine does not depend on
 * Ratis; only this package and the server's {@code raft.ratis} package do.
 *
 * <p>Applying entries, reinitialization and term updates run on the division's Ratis updater
 * thread. All other callbacks are notifications that are forwarded to the {@link
 * io.quorate.ratis.StateMachineHost}, which must not block.
 */
@NullMarked
package io.quorate.ratis;

import org.jspecify.annotations.NullMarked;
