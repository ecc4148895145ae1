package io.quorate.server.api;

import java.util.concurrent.CompletionException;

/**
 * Unwraps {@link CompletionException}s to find the exception that a future actually failed with.
 */
public final class Causes {
  private Causes() {}

  public static Throwable of(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? of(cause) : failure;
  }
}
