package io.quorate.server.cluster.election;

import io.quorate.proto.internal.v1.LeadershipIntent;

/**
 * The port that tells every other member, one way and at once, why leadership is about to change.
 * Never blocks or fails.
 */
public interface IntentPublisher {
  void announce(LeadershipIntent intent);
}
