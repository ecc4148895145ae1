package io.quorate.server.raft;

/** The order in which nodes take over: of those with the same log the lowest number. */
public final class ElectionPriority {
  /** Of a node that has not been given another, or is of a version that knows of none. */
  public static final int USUAL = 100;

  /** Of a witness: after all that the configuration can say. */
  public static final int WITNESS = 1001;

  private ElectionPriority() {}

  /** What a node has said; 0 = nothing. */
  public static int of(int told) {
    return told == 0 ? USUAL : told;
  }
}
