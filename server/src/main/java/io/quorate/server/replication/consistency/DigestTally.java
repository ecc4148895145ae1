package io.quorate.server.replication.consistency;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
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
    return digests.values().stream().filter(it -> reporting(it).size() * 2 > members).findFirst();
  }

  /**
   * Returns the members that report the majority's digest, or an empty set if there is no majority.
   */
  Set<String> agreed() {
    return majority().map(this::reporting).orElse(Set.of());
  }

  /**
   * Returns the members whose digest differs from the majority's, or an empty set if there is no
   * majority.
   */
  Set<String> outvoted() {
    return majority().isEmpty() ? Set.of() : Sets.difference(digests.keySet(), agreed());
  }

  private Set<String> reporting(T digest) {
    return Maps.filterValues(digests, digest::equals).keySet();
  }

  /** Formats the member names grouped by equal digest, for example {@code a, b | c}. */
  String describeGroups(UnaryOperator<String> nameOf) {
    return digests.values().stream()
        .distinct()
        .map(
            item -> reporting(item).stream().map(nameOf).sorted().collect(Collectors.joining(", ")))
        .sorted()
        .collect(Collectors.joining(" | "));
  }
}
