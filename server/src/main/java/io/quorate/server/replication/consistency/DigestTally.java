package io.quorate.server.replication.consistency;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The digests that the members report for the same data, counted to find a majority.
 *
 * @param digests the reported digests by peer ID; members that have not responded are absent
 * @param members the total number of members, including those that have not responded
 */
record DigestTally<T>(Map<String, T> digests, int members) {
  DigestTally {
    digests = Map.copyOf(digests);
  }

  boolean allEqual() {
    return digests.values().stream().distinct().count() <= 1;
  }

  /**
   * Returns the data checksum that more than half of all members report, if there is one. A member
   * that reports any other checksum has wrong data.
   */
  Optional<T> majority() {
    return digests.values().stream()
        .collect(Collectors.groupingBy(item -> item, Collectors.counting()))
        .entrySet()
        .stream()
        .filter(item -> item.getValue() * 2 > members)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /**
   * Returns the members that report the majority's digest, or an empty set if there is no majority.
   */
  Set<String> agreed() {
    return majority().stream()
        .flatMap(
            winner ->
                digests.entrySet().stream()
                    .filter(item -> item.getValue().equals(winner))
                    .map(Map.Entry::getKey))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the members whose digest differs from the majority's, or an empty set if there is no
   * majority.
   */
  Set<String> outvoted() {
    return majority().stream()
        .flatMap(
            winner ->
                digests.entrySet().stream()
                    .filter(item -> !item.getValue().equals(winner))
                    .map(Map.Entry::getKey))
        .collect(Collectors.toSet());
  }

  /** Formats the member names grouped by equal digest, for example {@code a, b | c}. */
  String describeGroups(UnaryOperator<String> nameOf) {
    return digests.values().stream()
        .distinct()
        .map(
            item ->
                digests.entrySet().stream()
                    .filter(vote -> vote.getValue().equals(item))
                    .map(vote -> nameOf.apply(vote.getKey()))
                    .sorted()
                    .collect(Collectors.joining(", ")))
        .sorted()
        .collect(Collectors.joining(" | "));
  }
}
