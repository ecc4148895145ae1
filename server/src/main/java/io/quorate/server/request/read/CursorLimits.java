package io.quorate.server.request.read;

import java.time.Duration;

/**
 * Limits on the snapshots that paginated scans may keep open.
 *
 * @param maxCursors the maximum number of scans that can pin a snapshot at the same time
 * @param idleTimeout how long a snapshot stays pinned after a page was last read from it
 */
public record CursorLimits(int maxCursors, Duration idleTimeout) {}
