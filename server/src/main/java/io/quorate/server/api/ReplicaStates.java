package io.quorate.server.api;

/** The definition of a connected replica, shared by the HTTP API and the metrics. */
public final class ReplicaStates {
  private ReplicaStates() {}

  /**
   * Returns whether a replica in this state has a working connection to the primary, however far
   * behind it is. The client's {@code ReplicaState.isConnected} is the same definition.
   *
   * @param state the {@code replica_state} of a status message
   */
  public static boolean isConnected(String state) {
    return state.equals("connected") || state.equals("syncing") || state.equals("lagging");
  }
}
