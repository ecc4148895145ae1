package io.quorate.server.cluster.election;

import io.quorate.server.cluster.failover.ProbeResult;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What voters say of a former leader and of the election after it.
 *
 * @param sights peer id → what it sees of the former leader's process; who did not answer is absent
 * @param votes how many say that they voted for the new leader, itself included
 */
public record FailureReport(Map<String, ProbeResult> sights, int votes) {
  public static final FailureReport NONE = new FailureReport(Map.of(), 0);

  public FailureReport {
    sights = Map.copyOf(sights);
  }

  /**
   * The sight that counts: a refusal is proof, a connection that is taken is more than none, and
   * one that still sees it alive may look through a link that others have not.
   */
  ProbeResult verdict() {
    return Stream.of(
            ProbeResult.GONE, ProbeResult.SILENT, ProbeResult.UNREACHABLE, ProbeResult.ALIVE)
        .filter(sights::containsValue)
        .findFirst()
        .orElse(ProbeResult.UNKNOWN);
  }

  /** How many see that. */
  long count(ProbeResult sight) {
    return sights.values().stream().filter(sight::equals).count();
  }
}
