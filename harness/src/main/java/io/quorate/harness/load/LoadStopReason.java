package io.quorate.harness.load;

import java.util.Locale;

/** The reason why a load test finished. */
public enum LoadStopReason {
  /** The run lasted for its full duration. */
  DONE,
  /** The user interrupted the run. */
  INTERRUPTED,
  /** The store stopped responding or returned only errors. */
  UNRESPONSIVE;

  /** Returns the lowercase name used in reports, such as {@code done}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
