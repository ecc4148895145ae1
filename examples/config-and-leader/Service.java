import io.quorate.client.KeyValue;
import io.quorate.client.Leadership;
import io.quorate.client.Op;
import io.quorate.client.OutcomeUnknownException;
import io.quorate.client.OverloadedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateTimeoutException;
import io.quorate.client.Transaction;
import io.quorate.client.UnavailableException;
import io.quorate.client.recipes.LeaderSelector;
import io.quorate.client.recipes.PrefixCache;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A service that reloads its configuration when it changes, and elects one of its instances to run
 * a periodic job. The script run.sh starts two instances. See docs/guides/recipes.md.
 */
class Service {
  private static final Duration TTL = Duration.ofSeconds(3);

  /** Runs one instance, whose name is the only argument, until the process is stopped. */
  static void main(String[] args) throws InterruptedException {
    var name = args[0];
    var endpoints = System.getenv().getOrDefault("QUORATE_ENDPOINTS", "127.0.0.1:7400");
    try (var client = QuorateClient.connect(endpoints);
        var config = PrefixCache.start(client, "demo/config/", change -> log(name, change))) {
      while (!config.awaitCurrent(Duration.ofSeconds(10))) {
        System.out.println(name + ": waiting for the configuration");
      }
      LeaderSelector.Task job = leadership -> work(client, name, config, leadership);
      try (var selector = LeaderSelector.start(client, "demo/worker", name, TTL, job)) {
        CompletableFuture.anyOf(config.completion(), selector.completion()).join();
      }
    }
  }

  /** Runs the job until the loss of the leadership interrupts it. */
  private static void work(
      QuorateClient client, String name, PrefixCache config, Leadership leadership)
      throws InterruptedException {
    System.out.println(name + ": elected with fencing token " + leadership.fencingToken());
    while (true) {
      var greeting = config.get("demo/config/greeting").map(KeyValue::valueString).orElse("hello");
      var report = Op.put("demo/report", greeting + " from " + name);
      try {
        // The guard makes the write fail if another instance has taken over in the meantime.
        client.kv().transaction(Transaction.when(leadership.guard()).then(report));
      } catch (QuorateTimeoutException
          | UnavailableException
          | OverloadedException
          | OutcomeUnknownException e) {
        // An exception would end the job, and so move the leadership after a brief outage.
        System.out.println(name + ": the report may not have been written: " + e.getMessage());
      }
      Thread.sleep(500);
    }
  }

  private static void log(String name, PrefixCache.Change change) {
    var value = change.after().map(KeyValue::valueString).orElse("");
    System.out.println(name + ": " + change.key().utf8() + "=" + value);
  }
}
