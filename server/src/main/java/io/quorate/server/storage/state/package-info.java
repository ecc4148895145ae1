/**
 * Manages this node's copy of a group's state. Readers use {@link
 * io.quorate.server.storage.state.StateAccess}. {@link io.quorate.server.storage.state.LocalState}
 * holds the engine that entries are applied to, which a full sync may replace and {@link
 * io.quorate.server.storage.state.StateFlusher} flushes. This package does not depend on consensus.
 */
@NullMarked
package io.quorate.server.storage.state;

import org.jspecify.annotations.NullMarked;
