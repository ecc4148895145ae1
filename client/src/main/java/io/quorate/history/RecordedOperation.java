package io.quorate.history;

import org.jspecify.annotations.Nullable;

/**
 * A handle for recording the completion of an invoked operation. Complete it exactly once, from any
 * thread. If the invocation was not recorded, completing the handle does nothing.
 */
public final class RecordedOperation {
  static final RecordedOperation NOT_RECORDED = new RecordedOperation(null, 0, "", null);

  private final @Nullable Recorder recorder;
  private final long process;
  private final String f;
  private final @Nullable String key;

  RecordedOperation(@Nullable Recorder recorder, long process, String f, @Nullable String key) {
    this.recorder = recorder;
    this.process = process;
    this.f = f;
    this.key = key;
  }

  /** Returns whether the invocation was recorded. */
  public boolean isRecorded() {
    return recorder != null;
  }

  /** Records that the operation succeeded without returning a value. */
  public void ok(OperationCompletion completion) {
    complete("ok", false, null, completion);
  }

  /**
   * Records that the operation succeeded and returned a value. Null means that the key was absent.
   */
  public void ok(@Nullable Object value, OperationCompletion completion) {
    complete("ok", true, value, completion);
  }

  /** Records that the operation definitely did not take effect. */
  public void fail() {
    fail(OperationCompletion.NONE);
  }

  public void fail(OperationCompletion completion) {
    complete("fail", false, null, completion);
  }

  /** Records that the outcome of the operation is unknown. */
  public void info() {
    info(OperationCompletion.NONE);
  }

  public void info(OperationCompletion completion) {
    complete("info", false, null, completion);
  }

  private void complete(
      String type, boolean hasValue, @Nullable Object value, OperationCompletion completion) {
    if (recorder != null) {
      recorder.complete(process, type, f, key, hasValue, value, completion);
    }
  }
}
