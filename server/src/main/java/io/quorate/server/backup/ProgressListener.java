package io.quorate.server.backup;

/** Told how far long work has come. */
@FunctionalInterface
public interface ProgressListener {
  /** What nobody looks at. */
  ProgressListener NONE = (doing, done, total) -> {};

  /**
   * The work is there now.
   *
   * @param doing such as "copying"
   * @param done bytes of the total, or a number of anything where that is 0
   */
  void at(String doing, long done, long total);
}
