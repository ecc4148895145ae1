package io.quorate.chaos.network;

/** The kinds of TCP connections that a node opens to another. */
public enum Connection {
  /** Ratis' connection for AppendEntries requests without entries. */
  HEARTBEATS,
  /** Ratis' main connection, which carries log entries, votes and snapshot notices. */
  ENTRIES,
  /** The connections to the gRPC port, for forwarded writes, read indexes, status and snapshots. */
  PEER
}
