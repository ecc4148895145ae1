package io.quorate.client;

/** Identifies the kind of access that a {@link Grant} allows. */
public enum Permission {
  /** Allows reading keys or documents. On the cluster, allows reading status and metrics. */
  READ,
  /**
   * Allows writing and deleting keys or documents, but not reading them. A write with a
   * precondition or a filter, or one that returns the previous value, also needs {@link #READ}. Not
   * valid on the cluster.
   */
  WRITE,
  /**
   * Includes {@link #READ} and {@link #WRITE}. On a collection, also allows creating and dropping
   * it. On the cluster, allows everything.
   */
  ADMIN
}
