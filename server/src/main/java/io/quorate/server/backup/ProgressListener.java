package io.quorate.server.backup;

/** Receives progress updates from a long-running backup, verification or restore. */
@FunctionalInterface
public interface ProgressListener {
  /** A listener that ignores all updates. */
  ProgressListener NONE = (phase, done, total) -> {};

  /**
   * Reports the current progress.
   *
   * @param phase the current phase, such as "copying"
   * @param done the number of bytes processed, or a count of other items if {@code total} is 0
   */
  void onProgress(String phase, long done, long total);
}
