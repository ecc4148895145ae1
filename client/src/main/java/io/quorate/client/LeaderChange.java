package io.quorate.client;

import java.time.Duration;

/** Reports a completed leadership transfer. Immutable. */
public interface LeaderChange {
  /** Returns the name of the new leader. */
  String leader();

  /** Returns the name of the previous leader. */
  String previous();

  /** Returns the Raft term of the new leader. */
  long term();

  /** Returns the duration of the transfer. */
  Duration duration();
}
