package io.quorate.server.cluster.election;

import io.quorate.proto.internal.v1.LeadershipIntent;

/**
 * Notifies all other members of the reason for an upcoming leader change. The message is sent
 * immediately and is not acknowledged; publishing never blocks or fails.
 */
public interface StepDownAnnouncer {
  void announce(LeadershipIntent intent);
}
