package io.quorate.server.request.read;

import io.quorate.engine.StateView;

/**
 * Owns the view of a single read, and closes it afterward unless {@link #keep} was called. Not
 * thread-safe.
 */
final class ViewHandle implements AutoCloseable {
  private final StateView view;
  private final long generation;
  private boolean kept;

  ViewHandle(StateView view, long generation) {
    this.view = view;
    this.generation = generation;
  }

  StateView view() {
    return view;
  }

  /**
   * Returns the state generation, which changes whenever the local state is replaced. The value was
   * read just before the view was opened, so a concurrent replacement can make a valid view look
   * outdated, but never the reverse.
   */
  long generation() {
    return generation;
  }

  void keep() {
    kept = true;
  }

  @Override
  public void close() {
    if (!kept) {
      view.close();
    }
  }
}
