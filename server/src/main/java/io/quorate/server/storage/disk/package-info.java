/**
 * Monitors a node's free disk space ({@link io.quorate.server.storage.disk.DiskSpaceMonitor}).
 * These classes only detect problems; their listeners decide how the node reacts.
 */
@NullMarked
package io.quorate.server.storage.disk;

import org.jspecify.annotations.NullMarked;
