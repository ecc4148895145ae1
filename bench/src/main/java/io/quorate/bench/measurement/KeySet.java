package io.quorate.bench.measurement;

import io.quorate.harness.load.KeyDistribution;
import io.quorate.harness.load.KeySpace;
import io.quorate.json.Json;

/**
 * The keys that a benchmark case uses. A key set contains every smaller one, so a store is loaded
 * only once for a series of ascending counts.
 */
public record KeySet(int count, KeyDistribution distribution) {
  public static final KeySet DEFAULT = uniform(100_000);

  public static KeySet uniform(int count) {
    return new KeySet(count, KeyDistribution.UNIFORM);
  }

  /** Returns the keys, which are 16 bytes long and the same as those of {@code quorate bench}. */
  public KeySpace space() {
    return new KeySpace("bench/", count);
  }

  public Json.Fields json() {
    return Json.fields().add("keys", count).add("distribution", distribution.toString());
  }

  @Override
  public String toString() {
    return "%,d keys, %s".formatted(count, distribution);
  }
}
