/**
 * Ships applied log entries to mirrors and to the continuous archive, and verifies them by digest.
 *
 * <p>Only applied entries are shipped. This one rule excludes uncommitted and tentative entries in
 * every replication mode. {@link io.quorate.server.shipping.LogCursor} reads the entries, and
 * {@link io.quorate.server.shipping.LogReplayer} applies them to another copy of the state.
 */
@NullMarked
package io.quorate.server.shipping;

import org.jspecify.annotations.NullMarked;
