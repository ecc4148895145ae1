package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;

import io.quorate.client.Consistency;
import io.quorate.client.Kv;
import java.time.Duration;

/**
 * Writes a key, and reads it from the mirror with the token of the write. While the mirror is down,
 * the client reads from a member, so the mirror must serve a read again within its startup time.
 */
final class MirrorWorkload implements SoakWorkload {
  private static final String KEY = "mirrored";

  private final Kv members;
  private final Kv mirror;
  private final String mirrorName;
  private final Latencies latencies;
  private final Checks checks;
  private long writes;
  private long lastServedNanos;

  MirrorWorkload(Kv members, Kv mirror, String mirrorName, Latencies latencies, Checks checks) {
    this.members = members;
    this.mirror = mirror;
    this.mirrorName = mirrorName;
    this.latencies = latencies;
    this.checks = checks;
  }

  @Override
  public Duration period() {
    return Duration.ofMillis(500);
  }

  @Override
  public void step() {
    if (writes == 0) lastServedNanos = System.nanoTime();
    var value = Long.toString(++writes);
    var reader =
        mirror.withConsistency(Consistency.atLeast(members.put(KEY, value).write().token()));
    var found = latencies.time("mirror get", () -> reader.get(KEY));
    requireEqual(value, found.valueString().orElse(null), "value on the mirror");
    var now = System.nanoTime();
    checks.atMost(
        "time without a read from the mirror, s",
        (now - lastServedNanos) / 1e9,
        (double) Faults.MAX_STARTUP.toSeconds());
    if (found.header().node().equals(mirrorName)) lastServedNanos = now;
  }
}
