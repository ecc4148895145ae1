package io.quorate.client;

import java.util.Locale;

/** The condition under which the leader acknowledges a write. */
public enum ReplicationMode {
  /** A majority of the voters has stored the write. */
  CONSENSUS,
  /** The primary has stored the write. */
  ASYNC,
  /** The primary and one replica have stored the write. */
  SEMI_SYNC,
  /** The primary and the configured number of replicas have stored the write. */
  SYNC,
  /** The server reported a value that this client does not recognize. */
  UNKNOWN;

  /** {@return the lowercase name that the command line and JSON output use} */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
