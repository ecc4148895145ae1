package io.quorate.client;

import java.time.Duration;
import java.util.List;

/**
 * Reports a completed membership change. Immutable.
 *
 * @param node the name of the affected node
 * @param voters the names of the voters after the change
 * @param learners the names of the learners after the change
 * @param duration the duration of the change
 * @param message a human-readable summary
 */
public record MembershipChange(
    String node, List<String> voters, List<String> learners, Duration duration, String message) {
  /** Creates a result, copying the lists. */
  public MembershipChange {
    voters = List.copyOf(voters);
    learners = List.copyOf(learners);
  }
}
