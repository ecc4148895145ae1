package io.quorate.client;

/** States whether an operation took effect. */
public enum Outcome {
  /** The operation has had no effect and never will. */
  NOT_APPLIED,
  /** The operation is committed and durable. */
  APPLIED,
  /**
   * The operation may have taken effect, or may still do so. Use {@link QuorateClient#resolve} to
   * determine the outcome.
   */
  UNKNOWN
}
