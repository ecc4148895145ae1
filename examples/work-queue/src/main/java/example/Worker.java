package example;

import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.KeyValue;
import io.quorate.client.Leadership;
import io.quorate.client.Op;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Transaction;
import io.quorate.client.recipes.LeaderSelector;
import io.quorate.client.recipes.PrefixCache;
import io.quorate.client.recipes.Registration;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * One instance of a work queue. Every instance registers itself and runs its jobs, and the elected
 * one also assigns the jobs. A job can run again after a failure, but only one result is stored.
 */
public final class Worker {
  private static final String WORKERS = "queue/workers/"; // NAME, while that worker lives
  private static final String JOBS = "queue/jobs/"; // ID = input
  private static final String OWNERS = "queue/owners/"; // ID = the name of the job's worker
  private static final String RESULTS = "results/"; // ID = output
  private static final Duration TTL = Duration.ofSeconds(5);

  private final QuorateClient client;
  private final String name;
  private final UnaryOperator<String> handler;
  private final Semaphore wakeLeader = new Semaphore(0);
  private final Semaphore wakeWorker = new Semaphore(0);

  Worker(QuorateClient client, String name, UnaryOperator<String> handler) {
    this.client = client;
    this.name = name;
    this.handler = handler;
  }

  /** Runs a worker that converts its inputs to uppercase. */
  public static void main(String[] args) throws InterruptedException {
    var endpoints = System.getenv().getOrDefault("QUORATE_ENDPOINTS", "127.0.0.1:7400");
    var name = args.length > 0 ? args[0] : "worker-" + ProcessHandle.current().pid();
    try (var client = QuorateClient.connect(endpoints)) {
      new Worker(client, name, input -> input.toUpperCase(Locale.ROOT)).run();
    }
  }

  /** Works until the thread is interrupted, the client is closed, or a recipe fails permanently. */
  void run() throws InterruptedException {
    try (var cache = PrefixCache.start(client, "queue/", change -> wake());
        var registration = Registration.start(client, WORKERS + name, name, TTL);
        var selector =
            LeaderSelector.start(
                client, "dispatcher", name, TTL, leadership -> lead(cache, leadership))) {
      var stopped =
          CompletableFuture.anyOf(
              cache.completion(), registration.completion(), selector.completion());
      while (!stopped.isDone()) {
        for (var job : oldestFirst(cache, JOBS)) {
          if (cache.isCurrent() && owner(cache, job).equals(name)) {
            work(job);
          }
        }
        awaitChange(wakeWorker);
      }
      stopped.join();
    }
  }

  /** Assigns the jobs that have no live worker. After an error, the selector campaigns again. */
  private void lead(PrefixCache cache, Leadership leadership) throws InterruptedException {
    System.out.println(name + " is the leader");
    while (true) {
      var workers = oldestFirst(cache, WORKERS).stream().map(KeyValue::valueString).toList();
      for (var job : oldestFirst(cache, JOBS)) {
        var owner = owner(cache, job);
        if (cache.isCurrent() && !workers.isEmpty() && !workers.contains(owner)) {
          var key = OWNERS + id(job);
          var next = workers.get(Math.floorMod(id(job).hashCode(), workers.size()));
          // The cache can lag and the leadership can end, so the transaction checks both.
          var sameOwner = owner.isEmpty() ? Compare.absent(key) : Compare.value(key).equalTo(owner);
          var assign = Transaction.when(leadership.guard(), unchanged(job), sameOwner);
          client.kv().transaction(assign.then(Op.put(key, next)));
        }
      }
      awaitChange(wakeLeader);
    }
  }

  private void work(KeyValue job) {
    var id = id(job);
    var stillMine = Transaction.when(unchanged(job), Compare.value(OWNERS + id).equalTo(name));
    try {
      // The cache may still contain a job that this worker has just finished.
      if (client.kv().get(job.key()).found()) {
        var result = Op.put(RESULTS + id, handler.apply(job.valueString()));
        var finish = stillMine.then(result, Op.delete(job.key()), Op.delete(OWNERS + id));
        if (client.kv().transaction(finish).succeeded()) {
          System.out.println(name + " has finished job " + id);
        }
      }
    } catch (QuorateException e) {
      System.err.println(name + " could not confirm job " + id + ": " + e.getMessage());
    }
  }

  private void wake() {
    wakeLeader.drainPermits();
    wakeLeader.release();
    wakeWorker.drainPermits();
    wakeWorker.release();
  }

  /** Also returns after a second, so that failed and postponed steps are retried. */
  private static void awaitChange(Semaphore changed) throws InterruptedException {
    changed.tryAcquire(1, TimeUnit.SECONDS);
  }

  private static List<KeyValue> oldestFirst(PrefixCache cache, String prefix) {
    var start = Bytes.utf8(prefix);
    return cache.snapshot().subMap(start, start.prefixEnd()).values().stream()
        .sorted(Comparator.comparingLong(KeyValue::createRevision))
        .toList();
  }

  private static String owner(PrefixCache cache, KeyValue job) {
    return cache.get(OWNERS + id(job)).map(KeyValue::valueString).orElse("");
  }

  private static Compare unchanged(KeyValue job) {
    return Compare.revision(job.key()).equalTo(job.revision());
  }

  private static String id(KeyValue job) {
    return job.keyString().substring(JOBS.length());
  }
}
