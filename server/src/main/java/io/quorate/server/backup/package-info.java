/**
 * Creates, lists, verifies and prunes backups.
 *
 * <p>A {@link io.quorate.server.backup.repository.Repository} contains:
 *
 * <ul>
 *   <li>{@code objects/SHA-256}: the files of all backups, deduplicated by content.
 *   <li>{@code backups/ID.HASH.json}: one {@link io.quorate.server.backup.BackupManifest} per
 *       backup, with its file list and state digest.
 *   <li>{@code catalog/SEQ.HASH.json}: one {@link io.quorate.server.backup.CatalogEntry} per backup
 *       or restore, with its timeline, key ID and creator.
 *   <li>{@code log/GROUP/TERM-INDEX/…}: the segments of the continuous archive (see {@link
 *       io.quorate.server.backup.repository.ArchiveStore}).
 *   <li>{@code running/KIND-UUID}: in a bucket, the lock of a running backup or prune.
 * </ul>
 *
 * <p>The manifest is written last, after the state has been opened from the repository and its
 * digest recomputed from its records. A backup does not exist until it has a manifest. {@code HASH}
 * is the hash of the manifest's own content, so every byte in the repository is covered by a
 * checksum.
 *
 * <p>{@link io.quorate.server.backup.BackupJob} downloads the state with the same RPCs that members
 * use for a full sync, even when it runs on the node being backed up.
 */
@NullMarked
package io.quorate.server.backup;

import org.jspecify.annotations.NullMarked;
