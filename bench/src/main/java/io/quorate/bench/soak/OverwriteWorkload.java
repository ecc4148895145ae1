package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;
import static io.quorate.bench.soak.SoakWorkload.value;

import io.quorate.client.Bytes;
import io.quorate.client.Kv;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Overwrites and reads random keys of a set that is larger than the node's caches. */
final class OverwriteWorkload implements SoakWorkload {
  private static final int KEYS = 100_000;
  private static final int PUTS = 100;
  private static final int GETS = 300;

  private final Kv kv;
  private final Latencies latencies;
  private final SplittableRandom random;

  /** The number of times that each key has been overwritten. */
  private final int[] overwrites = new int[KEYS];

  OverwriteWorkload(Kv kv, Latencies latencies, SplittableRandom random) {
    this.kv = kv;
    this.latencies = latencies;
    this.random = random;
  }

  @Override
  public Duration period() {
    return Duration.ofMillis(250);
  }

  @Override
  public void load() {
    kv.putAll(
        IntStream.range(0, KEYS)
            .boxed()
            .collect(Collectors.toMap(OverwriteWorkload::key, this::expected)));
  }

  @Override
  public void step() {
    var async = kv.async();
    var written = random.ints(0, KEYS).distinct().limit(PUTS).boxed().toList();
    written.forEach(number -> overwrites[number]++);
    written.stream()
        .map(number -> time("put", () -> async.put(key(number), expected(number))))
        .toList()
        .forEach(CompletableFuture::join);

    var read = random.ints(GETS, 0, KEYS).boxed().toList();
    var gets = read.stream().map(number -> time("get", () -> async.get(key(number)))).toList();
    for (var i = 0; i < GETS; i++) {
      var found = gets.get(i).join().value().orElse(null);
      requireEqual(expected(read.get(i)), found, "value of " + key(read.get(i)));
    }
  }

  private <T> CompletableFuture<T> time(String operation, Supplier<CompletableFuture<T>> call) {
    var began = System.nanoTime();
    return call.get().whenComplete((_, _) -> latencies.record(operation, began));
  }

  @Override
  public void verify() {
    List<Bytes> keys = IntStream.range(0, KEYS).mapToObj(OverwriteWorkload::key).toList();
    var stored = kv.getAll(keys);
    for (var number = 0; number < KEYS; number++) {
      var found = stored.get(number).orElseThrow();
      requireEqual(expected(number), found.value(), "value of " + found.key());
      requireEqual(overwrites[number] + 1L, found.version(), "version of " + found.key());
    }
  }

  private Bytes expected(int number) {
    return value((long) overwrites[number] * KEYS + number);
  }

  private static Bytes key(int number) {
    return Bytes.utf8("user/" + number);
  }
}
