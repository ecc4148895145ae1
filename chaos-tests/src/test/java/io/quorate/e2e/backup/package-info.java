/** Tests of backups, the archive and restores. */
@NullMarked
package io.quorate.e2e.backup;

import org.jspecify.annotations.NullMarked;
