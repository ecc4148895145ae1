package io.quorate.checker.history;

/** The outcome of an operation, using Jepsen's completion types. */
public enum Outcome {
  /** The operation took effect between its invocation and its completion. */
  OK,
  /** The operation definitely did not take effect and never will. */
  FAIL,
  /**
   * The outcome is indeterminate: the operation may take effect at any time after its invocation,
   * or never.
   */
  INFO
}
