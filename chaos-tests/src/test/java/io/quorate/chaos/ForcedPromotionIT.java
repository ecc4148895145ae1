package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import io.quorate.client.DataLoss;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RolledBackKey;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Repeatedly kills an async primary that has unreplicated writes. When the former primary rejoins,
 * it discards those writes and saves them in a rollback file. That file must contain exactly the
 * writes that the cluster lost.
 */
@Tag(Tier.PRIMARY)
class ForcedPromotionIT {
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", TestScale.of(2, 100));

  private final Random random = new Random(TestSeed.random("forced-promotion").nextLong());

  /**
   * The expected value of each key, including writes that only the primary has. An empty value
   * means that the key was deleted.
   */
  private final Map<Bytes, Optional<Bytes>> expected = new TreeMap<>();

  @Test
  void everyLostWriteIsSavedAndCanBeReplayed() throws Exception {
    Cluster.named("forced")
        .primary("async")
        .run(cluster -> {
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
    client.kv().withWriteConcern(WriteConcern.parse("all")).put("round", "" + round);
    for (var replica : replicas) {
      replica.kill();
    }
    var before = new TreeMap<>(expected);
    var writes = 1 + random.nextInt(100);
    var unreplicated = write(client, writes);
    primary.kill();
    for (var replica : replicas) {
      replica.start();
    }
    var promotion = promote(cluster, replicas.get(random.nextInt(2)));
    primary.start();
    cluster.awaitAllServing();

    assertThrows(WriteLostException.class, () -> client.kv().get("any"));
    try (var newClient = cluster.clientBuilder().build()) {
      var replication = newClient.replication();
      var rollback =
          replication.rollbacks().stream()
              .filter(each -> !each.replayed())
              .findFirst()
              .orElseThrow();
      assertEquals(primary.name(), rollback.node());
      assertEquals(writes, rollback.operations(), promotion::message);
      var lost = new TreeMap<Bytes, Optional<Bytes>>();
      replication.forEachRolledBack(
          rollback,
          each -> lost.put(((RolledBackKey) each).key(), ((RolledBackKey) each).rolledBack()));
      assertEquals(unreplicated, lost);
      replication.forEachRolledBack(
          rollback, key -> assertCurrentValueIsUnchanged((RolledBackKey) key, before));
      assertTrue(replication.replay(rollback).isEmpty());
      expected.forEach((key, value) -> assertEquals(value, newClient.kv().get(key).value()));
      TestLog.line(
          "round %d: %d writes to %d keys; %s", round, writes, lost.size(), promotion.message());
    }
  }

  private static void assertCurrentValueIsUnchanged(
      RolledBackKey key, Map<Bytes, Optional<Bytes>> before) {
    assertEquals(before.getOrDefault(key.key(), Optional.empty()), key.current(), key::toString);
  }

  /**
   * Performs random puts and deletes, and returns the final value of each key that they changed.
   */
  private Map<Bytes, Optional<Bytes>> write(QuorateClient client, int writes) {
    var written = new TreeMap<Bytes, Optional<Bytes>>();
    for (var count = 0; count < writes; count++) {
      var key = Bytes.utf8("key/" + random.nextInt(50));
      var value = Bytes.utf8("" + random.nextLong());
      if (random.nextInt(4) > 0) {
        client.kv().put(key, value);
        written.put(key, Optional.of(value));
      } else if (expected.getOrDefault(key, Optional.empty()).isPresent()) {
        client.kv().delete(key);
        written.put(key, Optional.empty());
      } else {
        count--;
      }
      expected.putAll(written);
    }
    return written;
  }

  /**
   * Forces the promotion of the replica to primary, after checking that the promotion is rejected
   * unless the caller accepts data loss. Retries because the replicas may still be starting.
   */
  private static PromotionResult promote(Cluster cluster, ClusterNode replica) {
    var done = new AtomicReference<PromotionResult>();
    var lastError = new AtomicReference<String>();
    Await.until(
        replica.name() + " is the primary",
        Cluster.TIMEOUT,
        () -> {
          try (var client = cluster.clientBuilder().build()) {
            done.set(client.replication().promote(replica.address()));
            throw new AssertionError("promotion succeeded without accepting data loss: " + done);
          } catch (UnsafeOperationException rejection) {
            assertTrue(String.valueOf(rejection.getMessage()).contains("may be lost"));
          } catch (QuorateException starting) {
            lastError.set(starting.toString());
            return false;
          }
          try (var client = cluster.clientBuilder().build()) {
            done.set(client.replication().promote(replica.address(), DataLoss.ACCEPT));
          }
          return true;
        },
        lastError::get);
    return done.get();
  }
}
