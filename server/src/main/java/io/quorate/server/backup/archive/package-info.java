/**
 * Continuously copies the leader's applied log to the backup repository, and checks that it can be
 * restored.
 */
@NullMarked
package io.quorate.server.backup.archive;

import org.jspecify.annotations.NullMarked;
