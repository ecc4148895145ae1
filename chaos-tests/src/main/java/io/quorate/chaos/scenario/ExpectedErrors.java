package io.quorate.chaos.scenario;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Checks that an error that a fault is expected to cause is logged only while that fault is being
 * tested. {@link Cluster#check} alone would allow the error throughout the run, and could therefore
 * miss the same error with a different cause.
 */
final class ExpectedErrors {
  private final Cluster cluster;
  private final List<Pattern> allPatterns;

  /**
   * The number of lines already checked in each node's log. Timestamps cannot be used, because a
   * nemesis may skew the clocks.
   */
  private final Map<ClusterNode, Integer> checkedLines = new HashMap<>();

  ExpectedErrors(Cluster cluster, List<FaultPhase> phases) {
    this.cluster = cluster;
    this.allPatterns = phases.stream().flatMap(phase -> patterns(phase).stream()).toList();
  }

  /**
   * Checks the lines that the nodes have logged since the previous call.
   *
   * @throws AssertionError if a node logged an error that is expected only from a fault outside the
   *     given phase
   */
  void requireOnlyExpectedIn(FaultPhase phase) {
    var expected = patterns(phase);
    for (var node : cluster.nodes()) {
      var lines = node.log().lines();
      var unexpected =
          lines.subList(checkedLines.getOrDefault(node, 0), lines.size()).stream()
              .filter(line -> matchesAny(allPatterns, line) && !matchesAny(expected, line))
              .toList();
      checkedLines.put(node, lines.size());
      if (!unexpected.isEmpty()) {
        throw new AssertionError(
            "%s logged errors that are not expected in phase [%s]: %s"
                .formatted(node, phase, String.join("\n", unexpected)));
      }
    }
  }

  private static List<Pattern> patterns(FaultPhase phase) {
    return phase.nemeses().stream()
        .flatMap(nemesis -> nemesis.errors().stream())
        .map(Pattern::compile)
        .toList();
  }

  private static boolean matchesAny(List<Pattern> patterns, String line) {
    return patterns.stream().anyMatch(pattern -> pattern.matcher(line).find());
  }
}
