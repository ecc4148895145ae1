/**
 * Direct access to the files of the Raft log. The files are verified ({@link
 * io.quorate.server.ratis.log.LogVerifier}) and repaired ({@link
 * io.quorate.server.ratis.log.LogRecovery}) before Ratis opens them, because Ratis drops a tail
 * that it cannot read, fails on a torn record, and waits indefinitely at a gap. {@link
 * io.quorate.server.ratis.log.LogRetention} decides which segments may be purged.
 */
@NullMarked
package io.quorate.server.ratis.log;

import org.jspecify.annotations.NullMarked;
