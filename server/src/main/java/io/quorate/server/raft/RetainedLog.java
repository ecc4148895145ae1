package io.quorate.server.raft;

import io.quorate.proto.internal.v1.ShippedEntry;
import java.io.IOException;
import java.util.Optional;

/** The log entries that a node still stores, in the form in which they are shipped. Thread-safe. */
public interface RetainedLog {
  /**
   * Returns the entry at an index that this node has applied, or empty if it has been purged. May
   * block on the disk. Sequential reads are the fastest.
   */
  Optional<ShippedEntry> entry(long index) throws IOException;
}
