package io.quorate.bench.soak;

import io.quorate.chaos.Await;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.ScanOptions;
import io.quorate.client.Transaction;
import java.time.Duration;
import java.util.Base64;
import java.util.SplittableRandom;

/** Writes keys with random names, which the cluster deletes when their time to live ends. */
final class ExpiryWorkload implements SoakWorkload {
  private static final String PREFIX = "expiring/";
  private static final Duration TTL = Duration.ofSeconds(20);
  private static final int BATCH = 20;

  private final Kv kv;
  private final Latencies latencies;
  private final SplittableRandom random;

  ExpiryWorkload(Kv kv, Latencies latencies, SplittableRandom random) {
    this.kv = kv;
    this.latencies = latencies;
    this.random = random;
  }

  @Override
  public Duration period() {
    return Duration.ofMillis(500);
  }

  @Override
  public void step() {
    var puts = random.longs(BATCH).mapToObj(ExpiryWorkload::put).toArray(Op[]::new);
    latencies.time("expiring put", () -> kv.transaction(Transaction.when().then(puts)));
  }

  private static Op put(long number) {
    var value = Base64.getEncoder().encodeToString(SoakWorkload.value(number).toByteArray());
    return Op.put(PREFIX + Long.toHexString(number), value, TTL);
  }

  @Override
  public void verify() {
    var first = ScanOptions.prefix(PREFIX).withLimit(1);
    Await.until(
        "all keys with a time to live have expired",
        SoakRun.CALL_TIMEOUT,
        () -> kv.scanPage(first).kvs().isEmpty(),
        () -> kv.scanPage(first).kvs().toString());
  }
}
