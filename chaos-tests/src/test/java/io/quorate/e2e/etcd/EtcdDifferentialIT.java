package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.collect.Sets;
import io.quorate.chaos.Tier;
import io.quorate.testing.TestSeed;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends the same random requests to a real etcd and to Quorate, and compares all replies, errors
 * and events, except for the {@link KnownDifferences}. All requests go to one member, so even
 * serializable reads have only one correct result. In the short run, that member is a follower.
 */
class EtcdDifferentialIT {
  /** The fields of replies, the errors and the other outcomes that the long run must reach. */
  private static final List<String> OUTCOMES =
      """
      Range.more
      Range.kvs.lease
      Range by KEY
      Range by VERSION
      Range by CREATE
      Range by MOD
      Range by VALUE
      Range in the past
      Range: mvcc: required revision has been compacted
      Range: mvcc: required revision is a future revision
      Put.prev_kv.lease
      Put: key not found
      Put: value is provided
      Put: lease is provided
      Put: requested lease not found
      Put: request is too large
      DeleteRange.prev_kvs[1]
      Txn.succeeded
      Txn.responses.response_range.more
      Txn.responses.response_delete_range.prev_kvs[1]
      Txn.responses.response_txn.succeeded
      Txn.responses.response_txn.responses.response_put.prev_kv
      Txn.responses.response_txn.responses.response_txn.responses
      Txn: key is not provided
      Txn: key not found
      Txn: requested lease not found
      Txn: duplicate key given in txn request
      Txn: too many operations in txn request
      Txn: mvcc: required revision has been compacted
      Txn: mvcc: required revision is a future revision
      Compact
      Compact: mvcc: required revision has been compacted
      Compact: mvcc: required revision is a future revision
      LeaseGrant.TTL
      LeaseGrant: lease already exists
      LeaseGrant: too large lease TTL
      LeaseRevoke
      LeaseRevoke: requested lease not found
      LeaseKeepAlive.TTL
      LeaseKeepAlive.result.TTL
      LeaseTimeToLive.keys[1]
      LeaseLeases.leases[1]
      Watch from the past
      Watch from the future
      Watch.event
      Watch.event.type
      Watch.event.prev_kv.lease
      Watch.result.created
      Watch.canceled
      Watch.cancel_reason
      Watch.compact_revision
      Lock.key
      Unlock
      Campaign.leader
      Proclaim
      Proclaim: election: not leader
      Leader.kv.value
      Leader: election: no leader
      Observe.kv
      Resign
      HTTP 200
      HTTP 400
      HTTP 404
      """
          .lines()
          .toList();

  /** The frequent outcomes, which the short run must reach too. */
  private static final List<String> COMMON_OUTCOMES =
      List.of("Range by KEY", "Txn.succeeded", "LeaseGrant.TTL", "Watch.event", "HTTP 200");

  /** A run continues up to this many requests if its seed has missed an outcome so far. */
  private static final int MAX_REQUESTS_FOR_OUTCOMES = 20_000;

  @Test
  void answersLikeEtcd() throws Exception {
    compare("etcd-differential", 3, 1_000, COMMON_OUTCOMES);
  }

  @Test
  @Tag(Tier.ETCD)
  void answersLikeEtcdInALongRun() throws Exception {
    compare("etcd-differential-long", 1, 100_000, OUTCOMES);
  }

  private static void compare(String name, int nodes, int requests, List<String> required)
      throws Exception {
    EtcdCluster.withStableLeader(name)
        .nodes(nodes)
        .run(cluster -> {
          var node = nodes == 1 ? cluster.leader() : cluster.followers().getFirst();
          try (var server = RealEtcd.start(cluster.directory());
              var etcd = new Endpoint(server.address());
              var quorate = new Endpoint(node.etcd())) {
            compare(etcd, quorate, TestSeed.random(name), requests, required);
          }
        });
  }

  private static void compare(
      Endpoint etcd,
      Endpoint quorate,
      SplittableRandom random,
      int requests,
      List<String> required) {
    var stores = new StorePair(etcd, quorate, random);
    var run = new DifferentialRun(stores, random);
    try {
      while (stores.requests() < requests
          || (stores.requests() < MAX_REQUESTS_FOR_OUTCOMES
              && !stores.outcomes().containsAll(required))) {
        run.sendBatch();
      }
      new LargeRequests(stores).run();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(
          "stopped after request %d, with the differences %s"
              .formatted(stores.requests(), stores.differences()),
          e);
    }
    System.out.printf("%,9d requests%n", stores.requests());
    OUTCOMES.forEach(
        outcome -> System.out.printf("%,9d %s%n", stores.outcomes().count(outcome), outcome));
    assertEquals(List.of(), stores.differences());
    assertEquals(
        Set.of(),
        Sets.difference(Set.copyOf(required), stores.outcomes().elementSet()),
        "the outcomes that were never reached");
  }
}
