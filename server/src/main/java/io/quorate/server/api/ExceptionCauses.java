package io.quorate.server.api;

import java.util.concurrent.CompletionException;

/**
 * Unwraps {@link CompletionException}s to find the exception that a future actually failed with.
 */
public final class ExceptionCauses {
  private ExceptionCauses() {}

  public static Throwable of(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? of(cause) : failure;
  }
}
