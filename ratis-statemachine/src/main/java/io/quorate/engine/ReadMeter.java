package io.quorate.engine;

/** Receives the memory and the work of one read. Either method may throw to abort the read. */
@FunctionalInterface
public interface ReadMeter {
  /** Called before the read allocates memory. */
  void reserve(long heapBytes);

  /**
   * Called as the read proceeds, and may block to let other reads run.
   *
   * @param units the work since the last call; a unit is one record or 4 KiB of data
   */
  default void work(long units) {}

  /** Called repeatedly while the read waits for a search index to open, or for memory. */
  default void idle() {}
}
