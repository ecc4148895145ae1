package io.quorate.client;

/**
 * Identifies a backup from which {@link Admin#restore} can restore a running cluster. Immutable.
 *
 * @param repository the backup repository, a directory or {@code s3://BUCKET/PREFIX}; every node
 *     must be able to access it under this name
 * @param id the ID of the backup
 * @param term the term of the backup's last log entry, from the backup's manifest
 * @param index the index of the backup's last log entry
 */
public record RestorePoint(String repository, String id, long term, long index) {}
