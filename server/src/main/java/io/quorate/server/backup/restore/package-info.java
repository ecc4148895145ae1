/**
 * Selects a backup and the archived entries to replay on it, and restores them into a new cluster,
 * in place, or into a file-based replica. Also lists the archived entries with their effects.
 */
@NullMarked
package io.quorate.server.backup.restore;

import org.jspecify.annotations.NullMarked;
