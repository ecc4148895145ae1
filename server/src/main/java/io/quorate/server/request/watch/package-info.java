/**
 * Watches, which stream the change log to clients.
 *
 * <p>{@code WatchManager} establishes a watch: {@code WatchStart} finds its first {@code
 * WatchCursor}, and a {@code ClientLimiter} counts it. A {@code Watcher} holds only that cursor,
 * and advances it when its consumer takes a response. It gets the events after the cursor from one
 * of two places:
 *
 * <ul>
 *   <li>{@code WatchDispatcher} reads each new change once, on the thread {@code quorate-watch},
 *       and appends it to the {@code Feed} of every matching target. The feeds of a node share one
 *       size limit, and drop their oldest events beyond it.
 *   <li>A watcher whose cursor is older than its feed reads the change log through {@code
 *       PageLoader}, until it has caught up. Snapshots ({@code SnapshotReader}) are read the same
 *       way.
 * </ul>
 *
 * <p>No queue belongs to a single watcher, so a slow consumer costs no memory. The apply thread
 * never waits for a watch, and consumers never read from disk.
 */
@NullMarked
package io.quorate.server.request.watch;

import org.jspecify.annotations.NullMarked;
