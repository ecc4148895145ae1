package io.quorate.server.raft;

/**
 * Constants for the order in which nodes become leader. Among nodes with identical logs, the one
 * with the lowest priority value goes first.
 */
public final class ElectionPriority {
  /**
   * The priority of a node that has none configured, or whose version does not support priorities.
   */
  public static final int DEFAULT = 100;

  /** The priority of a witness, which ranks after every configurable priority. */
  public static final int WITNESS = 1001;

  private ElectionPriority() {}

  /** Returns the priority that a node reported, or the default if it reported 0 (unset). */
  public static int of(int reported) {
    return reported == 0 ? DEFAULT : reported;
  }
}
