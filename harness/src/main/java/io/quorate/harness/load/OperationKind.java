package io.quorate.harness.load;

import java.util.Locale;

/** The type of an operation in a load test. */
public enum OperationKind {
  PUT,
  GET;

  /** Returns the lowercase name used in reports, such as {@code put}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
