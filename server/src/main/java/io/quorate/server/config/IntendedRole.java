package io.quorate.server.config;

import java.util.Locale;

/** What the node shall become in its group once it has caught up. */
public enum IntendedRole {
  VOTER,
  LEARNER,
  /** A voter that keeps the log and no data. */
  WITNESS;

  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
