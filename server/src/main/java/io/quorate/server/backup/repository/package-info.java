/**
 * Stores the objects of backups and the segments of the archive in a directory or an S3 bucket,
 * with optional encryption.
 */
@NullMarked
package io.quorate.server.backup.repository;

import org.jspecify.annotations.NullMarked;
