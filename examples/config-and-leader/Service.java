import io.quorate.client.CursorExpiredException;
import io.quorate.client.Leadership;
import io.quorate.client.Op;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RolledBackException;
import io.quorate.client.Transaction;
import io.quorate.client.Watch;
import io.quorate.client.WatchEvent;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A service that reloads its configuration when it changes, and elects one of its instances to run
 * a periodic job. The script run.sh starts two instances. See docs/guides/locks.md.
 */
class Service {
  private static final String CONFIG = "demo/config/";
  private static final String ELECTION = "demo/worker";

  private final QuorateClient client;
  private final String name;
  private final CountDownLatch configured = new CountDownLatch(1);
  private volatile Map<String, String> config = Map.of();

  Service(QuorateClient client, String name) {
    this.client = client;
    this.name = name;
  }

  /** Runs one instance, whose name is the only argument, until the process is stopped. */
  static void main(String[] args) throws InterruptedException {
    var endpoints = System.getenv().getOrDefault("QUORATE_ENDPOINTS", "127.0.0.1:7400");
    // On a busy machine, the first connection can take longer than the default timeout.
    var timeout = Duration.ofSeconds(30);
    var client = QuorateClient.builder().endpoints(endpoints.split(",")).timeout(timeout).build();
    var service = new Service(client, args[0]);
    Thread.setDefaultUncaughtExceptionHandler(
        (_, failure) -> {
          failure.printStackTrace();
          System.exit(1);
        });
    Thread.ofPlatform().daemon().start(service::followConfig);
    service.configured.await();
    service.campaign();
  }

  /** Keeps the configuration equal to the keys under the prefix. */
  void followConfig() {
    while (true) {
      try (Watch watch = client.kv().watchPrefix(CONFIG).withSnapshot().open()) {
        applyEvents(watch);
        return;
      } catch (RolledBackException | CursorExpiredException e) {
        log("loading the configuration again: " + e.getMessage());
      }
    }
  }

  private void applyEvents(Watch watch) {
    var next = new TreeMap<String, String>();
    var loaded = false;
    for (WatchEvent event : watch) {
      event
          .kv()
          .ifPresent(
              kv -> {
                var setting = kv.keyString().substring(CONFIG.length());
                if (event.type() == WatchEvent.Type.PUT) {
                  next.put(setting, kv.valueString());
                } else {
                  next.remove(setting);
                }
              });
      // Publish only complete states, so that settings that change together take effect together.
      var complete = event.type() == WatchEvent.Type.SNAPSHOT_COMPLETE;
      loaded |= complete;
      if (complete || (loaded && event.lastInTransaction())) {
        config = Map.copyOf(next);
        configured.countDown();
        log("configuration is " + next);
      }
    }
  }

  /** Runs the job whenever this instance is the leader. */
  void campaign() throws InterruptedException {
    var elections = client.elections().withTtl(Duration.ofSeconds(3));
    while (true) {
      try (Leadership leadership = elections.campaign(ELECTION, name)) {
        log("elected with fencing token " + leadership.fencingToken());
        var lost = new CountDownLatch(1);
        leadership.onLost(
            loss -> {
              log(loss.message());
              lost.countDown();
            });
        do {
          work(leadership);
        } while (!lost.await(500, TimeUnit.MILLISECONDS));
      } catch (QuorateException e) {
        log("campaigning again after an error: " + e.getMessage());
        Thread.sleep(1000);
      }
    }
  }

  private void work(Leadership leadership) {
    var report = config.getOrDefault("greeting", "hello") + " from " + name;
    // The guard makes the write fail if another instance has taken over in the meantime.
    client
        .kv()
        .transaction(Transaction.when(leadership.guard()).then(Op.put("demo/report", report)));
  }

  private void log(String message) {
    System.out.println(name + ": " + message);
  }
}
