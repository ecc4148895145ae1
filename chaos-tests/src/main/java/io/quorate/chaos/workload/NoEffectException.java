package io.quorate.chaos.workload;

/**
 * Signals that a workload operation completed correctly but had no effect, for example because of a
 * conflict or because a lock was held. The operation is not a failure. It does not count as
 * progress either, because a workload in which nothing takes effect tests nothing.
 */
public final class NoEffectException extends RuntimeException {
  private static final long serialVersionUID = 1;

  NoEffectException(String reason) {
    super(reason);
  }
}
