package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateClient;
import io.quorate.client.recipes.LeaderSelector;
import io.quorate.client.recipes.Registration;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** The recipes that the Java client runs during a scenario. */
final class ScenarioRecipes implements AutoCloseable {
  private final String key;
  private final String election;
  private final CheckedCache cache;
  private final Registration registration;
  private final LeaderSelector selector;
  private final AtomicInteger runs = new AtomicInteger();

  ScenarioRecipes(QuorateClient client, String prefix, Duration ttl) {
    key = prefix + "-registration";
    election = prefix + "-election";
    cache = new CheckedCache(client, prefix, _ -> {});
    registration = Registration.start(client, key, "up", ttl);
    selector =
        LeaderSelector.start(
            client,
            election,
            "",
            ttl,
            _ -> {
              runs.incrementAndGet();
              new CountDownLatch(1).await();
            });
    await().until(() -> cache.cache.isCurrent() && registration.isRegistered() && runs.get() > 0);
  }

  /** Checks that the fault has not disturbed the recipes, and that they can still recover. */
  void verify(QuorateClient administrator) {
    assertTrue(selector.isLeader());
    assertEquals(1, runs.get());
    assertTrue(registration.isRegistered());
    administrator.kv().delete(key);
    administrator.kv().delete(election + "/.lock");
    await().until(() -> runs.get() == 2 && administrator.kv().get(key).found());
    cache.awaitEqualsScan(administrator);
    assertEquals(List.of("up", "-", "up"), cache.history(key));
  }

  @Override
  public void close() {
    selector.close();
    registration.close();
    cache.close();
  }
}
