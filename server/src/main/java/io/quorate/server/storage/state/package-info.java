/**
 * The state of a group on this node: {@link io.quorate.server.storage.state.StateAccess} is what
 * readers see of it, {@link io.quorate.server.storage.state.LocalState} the engine that is applied
 * to, replaced by a full sync and flushed by {@link io.quorate.server.storage.state.StateFlusher}.
 * Nothing here knows consensus.
 */
@NullMarked
package io.quorate.server.storage.state;

import org.jspecify.annotations.NullMarked;
