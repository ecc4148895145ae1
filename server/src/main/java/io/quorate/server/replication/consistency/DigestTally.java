package io.quorate.server.replication.consistency;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * What members have in one place.
 *
 * @param of peer id → what it has; who has not answered is absent
 * @param members how many there are, silent ones too
 */
record DigestTally<T>(Map<String, T> of, int members) {
  DigestTally {
    of = Map.copyOf(of);
  }

  boolean areEqual() {
    return of.values().stream().distinct().count() <= 1;
  }

  /** What more than half of all members have: whoever has something else is wrong. */
  Optional<T> majority() {
    return of.values().stream()
        .collect(Collectors.groupingBy(each -> each, Collectors.counting()))
        .entrySet()
        .stream()
        .filter(each -> each.getValue() * 2 > members)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Who has what most have; empty when no majority has the same. */
  Set<String> agreed() {
    return majority().stream()
        .flatMap(
            right ->
                of.entrySet().stream()
                    .filter(each -> each.getValue().equals(right))
                    .map(Map.Entry::getKey))
        .collect(Collectors.toSet());
  }

  /** Who has not what most have; empty when no majority has the same, too. */
  Set<String> outvoted() {
    return majority().stream()
        .flatMap(
            right ->
                of.entrySet().stream()
                    .filter(each -> !each.getValue().equals(right))
                    .map(Map.Entry::getKey))
        .collect(Collectors.toSet());
  }

  /** Who has the same together, as {@code a, b | c}. */
  String parties(UnaryOperator<String> nameOf) {
    return of.values().stream()
        .distinct()
        .map(
            each ->
                of.entrySet().stream()
                    .filter(vote -> vote.getValue().equals(each))
                    .map(vote -> nameOf.apply(vote.getKey()))
                    .sorted()
                    .collect(Collectors.joining(", ")))
        .sorted()
        .collect(Collectors.joining(" | "));
  }
}
