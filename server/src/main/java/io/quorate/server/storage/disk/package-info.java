/**
 * What a node knows of its disk: is there space ({@link io.quorate.server.storage.disk.DiskGuard}),
 * does it answer ({@link io.quorate.server.storage.disk.DiskWatchdog}), and are there file
 * descriptors to write to it ({@link io.quorate.server.storage.disk.OpenFiles}). Nothing here acts
 * on the node: listeners do.
 */
@NullMarked
package io.quorate.server.storage.disk;

import org.jspecify.annotations.NullMarked;
