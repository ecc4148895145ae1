package io.quorate.client;

import java.time.Duration;
import java.util.List;

/** Reports a completed membership change. Immutable. */
public interface MembershipChange {
  /** Returns the name of the affected node. */
  String node();

  /** Returns the names of the voters after the change. */
  List<String> voters();

  /** Returns the names of the learners after the change. */
  List<String> learners();

  /** Returns the duration of the change. */
  Duration duration();

  /** Returns a human-readable summary. */
  String message();
}
