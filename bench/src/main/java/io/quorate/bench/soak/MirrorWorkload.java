package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;

import io.quorate.client.Consistency;
import io.quorate.client.Kv;
import java.time.Duration;

/** Writes a key, and reads it from the mirror with the token of the write. */
final class MirrorWorkload implements SoakWorkload {
  private static final String KEY = "mirrored";

  private final Kv members;
  private final Kv mirror;
  private final Latencies latencies;
  private long writes;

  MirrorWorkload(Kv members, Kv mirror, Latencies latencies) {
    this.members = members;
    this.mirror = mirror;
    this.latencies = latencies;
  }

  @Override
  public Duration period() {
    return Duration.ofMillis(500);
  }

  @Override
  public void step() {
    var value = Long.toString(++writes);
    var reader =
        mirror.withConsistency(Consistency.atLeast(members.put(KEY, value).write().token()));
    var found = latencies.time("mirror get", () -> reader.get(KEY));
    requireEqual(value, found.valueString().orElse(null), "value on the mirror");
  }
}
