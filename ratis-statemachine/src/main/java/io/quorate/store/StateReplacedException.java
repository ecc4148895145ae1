package io.quorate.store;

/**
 * Thrown when a view is used after it or its state was closed, for example because a checkpoint
 * replaced the state or the node is stopping. The caller should open a new view.
 */
public final class StateReplacedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public StateReplacedException(String message) {
    super(message);
  }
}
