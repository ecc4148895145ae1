package io.quorate.server.backup.archive;

import io.quorate.server.raft.RetainedLog;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.util.OptionalLong;

/** The open Raft group whose log the {@link Archiver} reads. Thread-safe. */
public interface ArchiveSource {
  String groupId();

  GroupDirectory directory();

  LocalState state();

  RetainedLog log();

  /** Returns the term in which this node is the ready leader, or empty if it is not. */
  OptionalLong leaderTerm();

  /**
   * Blocks until this node has applied every write that was acknowledged before the call.
   *
   * @throws IOException if a quorum does not confirm this node's leadership in time
   */
  void awaitAcknowledged() throws IOException, InterruptedException;
}
