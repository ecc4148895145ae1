package io.quorate.store;

/**
 * Thrown when a read view is used after the view or its database was closed, for example because
 * the node installed a snapshot or is stopping. The caller should open a new view.
 */
public final class StateReplacedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public StateReplacedException(String message) {
    super(message);
  }
}
