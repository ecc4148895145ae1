package io.quorate.server.config;

import java.util.Locale;

/**
 * The role that a node is configured to take in the cluster once it has caught up with the leader's
 * log.
 */
public enum IntendedRole {
  VOTER,
  LEARNER,
  /** A voter that stores the log but no user data. */
  WITNESS;

  public String configName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
