package io.quorate.chaos.workload;

/**
 * Signals that a step completed correctly but had no effect, for example because of a conflict or
 * because a lock was held. Such a step counts as neither a failure nor progress, since a workload
 * that consists only of such steps tests nothing.
 */
public final class NoEffectException extends RuntimeException {
  private static final long serialVersionUID = 1;

  NoEffectException(String reason) {
    super(reason);
  }
}
