package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RolledBackKey;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An asynchronous primary is killed with writes that no replica has, again and again: what it wrote
 * down on its return is exactly what the cluster went on without.
 */
@Tag(Tier.PRIMARY)
class ForcedPromotionIT {
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", Scale.of(2, 100));

  private final Random random = new Random(Seed.random("forced-promotion").nextLong());

  /** Value of each key, also of those that only the primary has; empty = deleted. */
  private final Map<Bytes, Optional<Bytes>> all = new TreeMap<>();

  @Test
  void everyLostWriteIsWrittenDownAndCanBeReplayed() throws Exception {
    Cluster.named("forced")
        .primary("async")
        .run(
            cluster -> {
              for (var round = 1; round <= ROUNDS; round++) {
                round(cluster, round);
              }
            });
  }

  private void round(Cluster cluster, int round) throws Exception {
    var client = cluster.client();
    var primary = cluster.leader();
    var replicas = new ArrayList<>(cluster.nodes());
    replicas.remove(primary);
    write(client, 20);
    client.kv().withConcern(WriteConcern.parse("all")).put("round", "" + round);
    for (var replica : replicas) {
      replica.kill();
    }
    var before = new TreeMap<>(all);
    var writes = 1 + random.nextInt(100);
    var alone = write(client, writes);
    primary.kill();
    for (var replica : replicas) {
      replica.start();
    }
    var promotion = promote(cluster, replicas.get(random.nextInt(2)));
    primary.start();
    cluster.awaitAllServing();

    assertThrows(WriteLostException.class, () -> client.kv().get("any"));
    try (var anew = cluster.clientBuilder().build()) {
      var replication = anew.replication();
      var rollback =
          replication.rollbacks().stream()
              .filter(each -> !each.replayed())
              .findFirst()
              .orElseThrow();
      assertEquals(primary.name(), rollback.node());
      assertEquals(writes, rollback.operations(), promotion::message);
      var lost = new TreeMap<Bytes, Optional<Bytes>>();
      replication.lost(
          rollback, each -> lost.put(((RolledBackKey) each).key(), ((RolledBackKey) each).lost()));
      assertEquals(alone, lost);
      replication.lost(rollback, key -> assertIsAsBefore((RolledBackKey) key, before));
      assertTrue(replication.replay(rollback).isEmpty());
      all.forEach((key, value) -> assertEquals(value, anew.kv().get(key).value()));
      Report.line("%d: %d writes of %d keys; %s", round, writes, lost.size(), promotion.message());
    }
  }

  private static void assertIsAsBefore(RolledBackKey key, Map<Bytes, Optional<Bytes>> before) {
    assertEquals(before.getOrDefault(key.key(), Optional.empty()), key.now(), key::toString);
  }

  /** Returns what the last of them have left. */
  private Map<Bytes, Optional<Bytes>> write(QuorateClient client, int writes) {
    var written = new TreeMap<Bytes, Optional<Bytes>>();
    for (var count = 0; count < writes; count++) {
      var key = Bytes.utf8("key/" + random.nextInt(50));
      var value = Bytes.utf8("" + random.nextLong());
      if (random.nextInt(4) > 0) {
        client.kv().put(key, value);
        written.put(key, Optional.of(value));
      } else if (all.getOrDefault(key, Optional.empty()).isPresent()) {
        client.kv().delete(key);
        written.put(key, Optional.empty());
      } else {
        count--;
      }
      all.putAll(written);
    }
    return written;
  }

  /** Both replicas may still be starting. Without the word that loss is accepted it is refused. */
  private static PromotionResult promote(Cluster cluster, ClusterNode replica) {
    var done = new AtomicReference<PromotionResult>();
    var trouble = new AtomicReference<String>();
    Await.until(
        replica.name() + " is the primary",
        Cluster.SOON,
        () -> {
          try (var client = cluster.clientBuilder().build()) {
            done.set(client.replication().promote(replica.address(), false));
            throw new AssertionError("promoted without a word of loss: " + done);
          } catch (UnsafeOperationException refusal) {
            assertTrue(String.valueOf(refusal.getMessage()).contains("may be lost"));
          } catch (QuorateException starting) {
            trouble.set(starting.toString());
            return false;
          }
          try (var client = cluster.clientBuilder().build()) {
            done.set(client.replication().promote(replica.address(), true));
          }
          return true;
        },
        trouble::get);
    return done.get();
  }
}
