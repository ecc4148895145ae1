package io.quorate.server.api;

import java.util.concurrent.CompletionException;

/** What a future failed with, without what futures wrap round it. */
public final class Causes {
  private Causes() {}

  public static Throwable of(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? of(cause) : failure;
  }
}
