package io.quorate.server.api;

/** Selects one of the two shares that a client has of a node's memory and open calls. */
public enum Priority {
  NORMAL,

  /** For the small requests that obtain and keep leases and locks. */
  URGENT;

  /** The size limit of a method's requests if they are all urgent. */
  public static final int MAX_URGENT_BYTES = 64 << 10;
}
