package io.quorate.e2e.clients;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.CheckedCache;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Grant;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.KeyValue;
import io.quorate.client.Op;
import io.quorate.client.Permission;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.TlsOptions;
import io.quorate.client.Transaction;
import io.quorate.client.recipes.LeaderSelector;
import io.quorate.client.recipes.PrefixCache;
import io.quorate.client.recipes.Recipe;
import io.quorate.client.recipes.Registration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the recipes with misbehaving applications. {@link RecipeRecoveryIT} injects faults. */
@Timeout(60)
class RecipesIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Outlasts every test, so that no recovery can rely on an expiry. */
  private static final Duration TTL = Duration.ofMinutes(10);

  private static final LeaderSelector.Task IDLE = _ -> new CountDownLatch(1).await();

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("recipes").inProcess().nodes(1).tls());

  private final Cluster cluster = SHARED.get();
  private final QuorateClient client = cluster.clientBuilder().timeout(TIMEOUT).build();

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void aListenerSeesWholeTransactionsAndMayThrow() throws Exception {
    var self = new CompletableFuture<PrefixCache>();
    var sizes = new CopyOnWriteArrayList<Integer>();
    PrefixCache.Listener faulty =
        _ -> {
          sizes.add(self.join().snapshot().size());
          Thread.currentThread().interrupt();
          throw new IllegalStateException("expected by the test");
        };
    try (var checked = new CheckedCache(client, "whole/", faulty)) {
      self.complete(checked.cache);
      assertTrue(checked.cache.awaitCurrent(TIMEOUT));
      client
          .kv()
          .transaction(Transaction.when().then(Op.put("whole/a", "1"), Op.put("whole/b", "1")));
      client.kv().delete("whole/a");
      client.kv().put("whole/a", "2");
      checked.awaitEqualsScan(client);
      assertEquals(List.of(2, 2, 1, 2), sizes);
      assertEquals(List.of("1", "-", "2"), checked.history("whole/a"));
    }
  }

  @Test
  void aCacheThatReceivesOnlyTransactionsStaysCurrent() throws Exception {
    var states = new CopyOnWriteArrayList<Boolean>();
    var listener =
        new PrefixCache.Listener() {
          @Override
          public void onChange(PrefixCache.Change change) {}

          @Override
          public void onCurrentChanged(boolean current) {
            states.add(current);
          }
        };
    var pair = Transaction.when().then(Op.put("pairs/a", ""), Op.put("pairs/b", ""));
    try (var cache = PrefixCache.start(client, "pairs/", listener)) {
      assertTrue(cache.awaitCurrent(TIMEOUT));
      await().during(Duration.ofSeconds(4)).until(() -> client.kv().transaction(pair).succeeded());
      assertEquals(List.of(true), states);
    }
  }

  @Test
  void aBlockedListenerMakesTheCacheStaleUntilItHasCaughtUp() throws Exception {
    var permits = new Semaphore(0);
    try (var cache = PrefixCache.start(client, "blocked/", _ -> permits.acquireUninterruptibly())) {
      assertTrue(cache.awaitCurrent(TIMEOUT));
      client.kv().put("blocked/a", "");
      client.kv().put("blocked/b", "");
      client.kv().put("blocked/c", "");
      await().until(() -> !cache.isCurrent());
      permits.release();
      await().until(() -> cache.get("blocked/b").isPresent());
      assertFalse(cache.isCurrent());
      permits.release(2);
      assertTrue(cache.awaitCurrent(TIMEOUT));
      assertEquals(3, cache.snapshot().size());
    }
  }

  @Test
  void aListenerOrATaskMayCloseItsRecipe() throws Exception {
    client.kv().put("closing/a", "");
    var cache = new CompletableFuture<Recipe>();
    var later = new CopyOnWriteArrayList<PrefixCache.Change>();
    cache.complete(PrefixCache.start(client, "closing/", _ -> cache.join().close(), later::add));
    cache.get().completion().get(9, SECONDS);
    assertEquals(List.of(), later);

    var selector = new CompletableFuture<Recipe>();
    selector.complete(
        LeaderSelector.start(client, "closing", "", TTL, _ -> selector.join().close()));
    selector.get().completion().get(9, SECONDS);
    assertEquals(Optional.empty(), client.elections().leader("closing"));
  }

  @Test
  void closingTheClientStopsItsRecipes() throws Exception {
    var cache = PrefixCache.start(client, "stop/");
    var registration = Registration.start(client, "stop/key", "", TTL);
    var leader = LeaderSelector.start(client, "stop", "", TTL, IDLE);
    var waiter = LeaderSelector.start(client, "stop", "", TTL, IDLE);
    await().until(() -> cache.snapshot().size() >= 3);
    client.close();
    for (var recipe : List.of(cache, registration, leader, waiter)) {
      recipe.completion().get();
    }
    assertFalse(cache.awaitCurrent(TTL) || registration.awaitRegistered(TTL) || leader.isLeader());
    assertThrows(IllegalStateException.class, () -> PrefixCache.start(client, "stop/"));
  }

  @Test
  void aRevokedPermissionStopsTheRecipes() throws Exception {
    var auth = client.admin().auth();
    auth.createRole(
        "app", List.of(Grant.keys(Permission.READ, "app/"), Grant.keys(Permission.WRITE, "app/")));
    auth.createUser("app", List.of("app"));
    try (var app =
            QuorateClient.builder()
                .endpoints(cluster.node(1).address())
                .tls(TlsOptions.trusting(cluster.security().certificates().ca()))
                .token(auth.createToken("app", "test").secret())
                .build();
        var cache = PrefixCache.start(app, "app/");
        var registration = Registration.start(app, "app/key", "", TTL);
        var selector = LeaderSelector.start(app, "app/leader", "", TTL, IDLE)) {
      await().until(() -> cache.isCurrent() && registration.isRegistered() && selector.isLeader());
      // A lease that has ended is not mistaken for another user's.
      client.leases().revoke(stored("app/key").leaseId().orElseThrow());
      await().until(() -> client.kv().get("app/key").found());

      auth.revokeRole("app", "app");
      for (var recipe : List.of(cache, registration, selector)) {
        var failure = assertThrows(ExecutionException.class, recipe.completion()::get);
        assertInstanceOf(PermissionDeniedException.class, failure.getCause());
      }
      assertThrows(PermissionDeniedException.class, () -> cache.awaitCurrent(TTL));
      assertThrows(PermissionDeniedException.class, () -> registration.awaitRegistered(TTL));
    }
  }

  @Test
  void aRegistrationRepairsItsKey() throws Exception {
    try (var invalid = Registration.start(client, "", "", TTL)) {
      assertThrows(InvalidArgumentException.class, () -> invalid.awaitRegistered(TIMEOUT));
    }
    try (var registration = Registration.start(client, "repair", "up", TTL)) {
      assertTrue(registration.awaitRegistered(TIMEOUT));
      for (var damage :
          List.<Runnable>of(
              () -> client.kv().delete("repair"),
              () -> client.kv().put("repair", "without a lease"),
              () -> client.leases().revoke(stored("repair").leaseId().orElseThrow()))) {
        damage.run();
        await().until(() -> client.kv().get("repair").valueString().equals(Optional.of("up")));
      }
      Thread.currentThread().interrupt();
    }
    assertTrue(Thread.interrupted());
    assertFalse(client.kv().get("repair").found());
  }

  @Test
  void aSecondRegistrationOfAKeyWaitsForTheFirst() throws Exception {
    var first = Registration.start(client, "twice", "first", TTL);
    assertTrue(first.awaitRegistered(TIMEOUT));
    var original = stored("twice");
    try (var second = Registration.start(client, "twice", "second", TTL)) {
      try (var third = Registration.start(client, "twice", "third", TTL)) {
        assertFalse(third.awaitRegistered(Duration.ofMillis(600)));
      }
      assertEquals(original, stored("twice"));
      first.close();
      assertTrue(second.awaitRegistered(TIMEOUT));
      assertEquals("second", stored("twice").valueString());
    }
  }

  @Test
  void aTaskThatIgnoresInterruptsDelaysTheNextRunAndTheResignation() throws Exception {
    var events = new LinkedBlockingQueue<String>();
    var finish = new Semaphore(0);
    LeaderSelector.Task stubborn =
        _ -> {
          events.add("started");
          assertThrows(InterruptedException.class, () -> new CountDownLatch(1).await());
          events.add("interrupted");
          finish.acquireUninterruptibly();
          events.add("ended");
        };
    var selector = LeaderSelector.start(client, "stubborn", "", TTL, stubborn);
    assertEquals("started", events.take());
    client.kv().delete("stubborn/.lock");
    assertEquals("interrupted", events.take());
    assertFalse(selector.isLeader());
    await()
        .during(Duration.ofMillis(300))
        .until(() -> client.elections().leader("stubborn").isEmpty());
    finish.release();
    assertEquals(List.of("ended", "started"), List.of(events.take(), events.take()));

    Thread.startVirtualThread(selector::close);
    assertEquals("interrupted", events.take());
    assertEquals(
        Optional.empty(), client.elections().tryCampaign("stubborn", "", Duration.ofMillis(300)));
    finish.release();
    selector.completion().get();
    assertEquals(Optional.empty(), client.elections().leader("stubborn"));
  }

  @Test
  void aTaskThatFailsAtOnceBacksOffAndLetsOthersLead() {
    var starts = new CopyOnWriteArrayList<Long>();
    LeaderSelector.Task failing =
        _ -> {
          starts.add(System.nanoTime());
          Thread.currentThread().interrupt();
          throw new IllegalStateException("expected by the test");
        };
    try (var selector = LeaderSelector.start(client, "failing", "", TTL, failing)) {
      await().until(() -> starts.size() >= 4);
      assertTrue(Duration.ofNanos(starts.get(3) - starts.get(0)).toMillis() >= 500);
      try (var healthy = LeaderSelector.start(client, "failing", "", TTL, IDLE)) {
        await().until(healthy::isLeader);
        assertFalse(selector.isLeader());
      }
    }
  }

  private KeyValue stored(String key) {
    return client.kv().get(key).kv().orElseThrow();
  }
}
