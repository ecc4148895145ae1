package io.quorate.server.request.load;

import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.LoadEntry;
import io.quorate.proto.v1.LoadRanking;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the names with the most requests, bytes or time in constant memory. Not thread-safe.
 *
 * <p>This is the Misra-Gries algorithm with batched decrements (Anderson et al., "A
 * High-Performance Algorithm for Identifying Frequent Items in Data Streams", 2017), with one
 * weight for each {@link Measure}. A name's figures count from its last insertion, so they are
 * never too high, and too low by at most about 1/{@link #RANK} of the total.
 */
@SuppressWarnings("ReferenceEquality") // Comparing clients by value would cost more than all else.
final class HeavyHitters<K> {
  static final int CAPACITY = 256;
  static final int RANK = 50;
  private static final int SAMPLE_AFTER = 10_000;

  private final Map<K, Counters> counters = new HashMap<>();
  private final Function<K, LoadEntry.Builder> describe;
  private boolean evicted;
  private long calls;
  private long totalBytes;
  private long totalNanos;

  // Consecutive requests often have the same client, user or prefix.
  private @Nullable K lastName;
  private Counters last = new Counters();

  /** One measure of one name. The Boyer-Moore majority vote finds its main client. */
  private static final class Counter {
    long total;
    long weight;
    ClientId candidate = ClientId.getDefaultInstance();
    long candidateTotal;
    long lead;

    void add(ClientId client, long amount) {
      total += amount;
      weight += amount;
      if (client == candidate) {
        candidateTotal += amount;
        lead += amount;
      } else if (amount > lead) {
        candidate = client;
        candidateTotal = amount;
        lead = amount - lead;
      } else {
        lead -= amount;
      }
    }
  }

  private static final class Counters {
    final Counter requests = new Counter();
    final Counter bytes = new Counter();
    final Counter nanos = new Counter();
    long scanned;
    long refused;
    long lastRequest = -1;

    Counter of(Measure measure) {
      return switch (measure) {
        case REQUESTS -> requests;
        case BYTES -> bytes;
        case TIME -> nanos;
      };
    }
  }

  HeavyHitters(Function<K, LoadEntry.Builder> describe) {
    this.describe = describe;
  }

  /**
   * Charges a name. Consecutive calls with the same request number count as one request.
   *
   * @param client an interned client
   */
  void add(K name, long request, ClientId client, Cost cost) {
    calls++;
    totalBytes += cost.bytes();
    totalNanos += cost.nanos();
    if (name != lastName) {
      if (evicted && calls > SAMPLE_AFTER && !counters.containsKey(name) && !admits(cost)) {
        return;
      }
      lastName = name;
      last = counters.computeIfAbsent(name, _ -> new Counters());
    }
    Counters own = last;
    if (own.lastRequest != request) {
      own.lastRequest = request;
      own.requests.add(client, cost.requests());
    }
    own.bytes.add(client, cost.bytes());
    own.nanos.add(client, cost.nanos());
    own.scanned += cost.scanned();
    own.refused += cost.refused();
    if (counters.size() > CAPACITY) {
      evict();
    }
  }

  /**
   * Inserting every rare name would be expensive. A name is therefore admitted with a probability
   * that grows with its cost ("sample and hold", Estan and Varghese, 2002).
   */
  private boolean admits(Cost cost) {
    double needed = ThreadLocalRandom.current().nextDouble(16);
    return needed < 1
        || cost.bytes() > needed * totalBytes / calls
        || cost.nanos() > needed * totalNanos / calls;
  }

  private void evict() {
    evicted = true;
    lastName = null;
    Counters[] all = counters.values().toArray(Counters[]::new);
    long[] weights = new long[all.length];
    for (Measure measure : Measure.values()) {
      for (int i = 0; i < all.length; i++) {
        weights[i] = all[i].of(measure).weight;
      }
      Arrays.sort(weights);
      for (Counters each : all) {
        Counter counter = each.of(measure);
        counter.weight = Math.max(0, counter.weight - weights[all.length - RANK]);
      }
    }
    counters.values().removeIf(it -> it.requests.weight + it.bytes.weight + it.nanos.weight == 0);
  }

  /** Returns the entries in no particular order, each with its candidate for the main client. */
  LoadRanking entries(Measure measure) {
    var ranking = LoadRanking.newBuilder().setEstimated(evicted);
    counters.forEach((name, own) -> {
      var cost =
          new Cost(own.requests.total, own.bytes.total, own.nanos.total, own.scanned, own.refused);
      Counter ranked = own.of(measure);
      ranking.addEntries(
          describe
              .apply(name)
              .setLoad(cost.toProto())
              .setMainClient(ranked.candidate)
              .setMainClientAmount(ranked.candidateTotal / (measure == Measure.TIME ? 1000 : 1)));
    });
    return ranking.build();
  }
}
