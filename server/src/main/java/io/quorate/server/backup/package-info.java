/**
 * Backups that are proved to restore: made, listed, verified, pruned, and restored into a new
 * cluster, or into that which they are of.
 *
 * <p>A {@link io.quorate.server.backup.Repository} holds
 *
 * <pre>
 * objects/SHA-256             the files of all backups, each content once
 * backups/ID.HASH.json        one {@link io.quorate.server.backup.BackupManifest}: which files, and what they add up to
 * catalog/SEQ.HASH.json       one {@link io.quorate.server.backup.CatalogEntry} per backup or restore: timeline, key id, creator
 * running/KIND-UUID           in a bucket: the {@link io.quorate.server.backup.RepositoryLock} of a backup or prune at work
 * </pre>
 *
 * <p>A manifest is written last, after the state was opened from the place and its records counted
 * together: what has no manifest is no backup. HASH is that of the manifest's own content, so every
 * byte in the place is covered by some checksum.
 *
 * <p>{@link io.quorate.server.backup.BackupJob} copies from a node over the calls by which members
 * copy from each other, also where that node runs it.
 */
@NullMarked
package io.quorate.server.backup;

import org.jspecify.annotations.NullMarked;
