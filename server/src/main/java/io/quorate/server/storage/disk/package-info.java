/**
 * Monitors a node's disk resources: free space ({@link
 * io.quorate.server.storage.disk.DiskSpaceMonitor}) and file descriptors ({@link
 * io.quorate.server.storage.disk.FileDescriptorBudget}). These classes only detect problems; their
 * listeners decide how the node reacts.
 */
@NullMarked
package io.quorate.server.storage.disk;

import org.jspecify.annotations.NullMarked;
