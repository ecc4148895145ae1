package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.WatchHistory.Watcher;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.checker.CheckResult;
import io.quorate.checker.Violation;
import io.quorate.checker.WatchChecker;
import io.quorate.checker.history.Outcome;
import io.quorate.client.DataLoss;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.RolledBackException;
import io.quorate.client.ScanOptions;
import io.quorate.client.Transaction;
import io.quorate.client.Watch;
import io.quorate.client.WatchBuilder;
import io.quorate.client.WatchEvent;
import io.quorate.client.WriteConcern;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests watches across failovers, cut connections and data loss. */
class WatchIT {
  private static final int CHANGES = Integer.getInteger("quorate.changes", 200_000);
  private static final int WRITERS = 8;
  private static final int MAX_TRANSACTION_SIZE = 8;
  private static final String PREFIX = "w/";

  private final SplittableRandom random = TestSeed.random("watch");
  private final WatchHistory history = new WatchHistory();
  private final List<Watcher> watchers = new ArrayList<>();
  private final List<CompletableFuture<Void>> tasks = new ArrayList<>();
  private final AtomicLong acknowledged = new AtomicLong();

  /** The changes that writers may still make, which spreads them over all faults. */
  private final Semaphore allowance = new Semaphore(0);

  private volatile boolean writing = true;
  private volatile boolean watching = true;

  @Test
  @Tag(Tier.PRIMARY)
  void everyWatcherSeesEveryChangeOnceAndInTheSameOrder() throws Exception {
    Cluster.named("watch")
        .primary("semi-sync")
        .mirror("m1", "n1", "n2", "n3")
        .run(cluster -> {
          cluster.start("m1");
          var relays = new ArrayList<TcpRelay>();
          try (var members = cluster.clientBuilder().timeout(Cluster.TIMEOUT).build();
              var mirror = connectOnlyTo(cluster, List.of(cluster.node("m1").address()));
              var relayed = connectOnlyTo(cluster, startRelays(cluster, relays))) {
            startWatchers(members.kv(), mirror.kv(), relayed.kv());
            run(cluster, members.kv(), relayed.kv(), relays);
          }
        });
  }

  private static QuorateClient connectOnlyTo(Cluster cluster, List<String> addresses) {
    var builder = cluster.security().clientBuilder().endpoints(addresses).discover(false);
    return builder.timeout(Cluster.TIMEOUT).build();
  }

  private static List<String> startRelays(Cluster cluster, List<TcpRelay> relays)
      throws IOException {
    for (var node : cluster.nodes()) {
      var relay = new TcpRelay(node.port());
      cluster.onClose(relay::close);
      relays.add(relay);
    }
    return relays.stream().map(TcpRelay::address).toList();
  }

  private void startWatchers(Kv members, Kv mirror, Kv relayed) {
    listen(members.withReadPreference(ReadPreference.PRIMARY), "primary", PREFIX);
    listen(members.withReadPreference(ReadPreference.SECONDARY), "secondary", PREFIX + "a/");
    listen(mirror, "mirror", PREFIX);
    listen(relayed, "cut", PREFIX);
    reopenOften(members.withReadPreference(ReadPreference.NEAREST), watcher("reopened", PREFIX));
  }

  private void run(Cluster cluster, Kv members, Kv relayed, List<TcpRelay> relays) {
    var slow = new SlowSubscriber(watcher("slow", PREFIX));
    members.watchPrefix(PREFIX).withProgress().publisher().subscribe(slow);
    var subscription = slow.subscription.join();
    var writers = new ArrayList<CompletableFuture<Void>>();
    for (var i = 0; i < WRITERS; i++) {
      var writer = new Writer(members, i, random.split());
      writers.add(start(writer::run));
    }
    var cutTimes = random.split();
    tasks.add(start(() -> cutConnections(relays, cutTimes)));
    var snapshots = new ArrayList<Watch>();
    try {
      injectFaults(
          cluster,
          () -> {
            subscription.request(CHANGES / 100 + 1);
            snapshots.add(relayed.watchPrefix(PREFIX).withSnapshot().withProgress().open());
          });
      writing = false;
      allowance.release(WRITERS * MAX_TRANSACTION_SIZE);
      writers.forEach(CompletableFuture::join);
      subscription.request(Long.MAX_VALUE);
      verify(members, snapshots);
    } finally {
      writing = false;
      watching = false;
    }
    tasks.forEach(CompletableFuture::join);
  }

  /** Injects each fault while an equal share of the changes is being written. */
  private void injectFaults(Cluster cluster, Runnable beforeEach) {
    List<Runnable> faults =
        List.of(
            () -> promote(cluster, false),
            () -> promote(cluster, true),
            () -> restart(cluster, cluster.node("m1")),
            () -> promote(cluster, true),
            () -> cluster.client().replication().withTimeout(Cluster.TIMEOUT).setAutoFailover(true),
            () -> restart(cluster, cluster.leader()),
            () -> pauseLeader(cluster),
            () -> restart(cluster, cluster.leader()));
    var share = Math.ceilDiv(CHANGES, faults.size());
    for (var fault : faults) {
      var before = acknowledged.get();
      allowance.release(share + WRITERS * MAX_TRANSACTION_SIZE * 2);
      awaitAcknowledged(cluster, before + share / 4);
      beforeEach.run();
      fault.run();
      cluster.awaitAllServing();
      awaitAcknowledged(cluster, before + share);
      TestLog.line("%d changes; %s", acknowledged.get(), watchers);
    }
  }

  private void awaitAcknowledged(Cluster cluster, long changes) {
    Await.until(
        changes + " changes are acknowledged",
        Cluster.TIMEOUT.multipliedBy(3),
        () -> acknowledged.get() >= changes,
        () -> acknowledged + " changes; " + cluster.describe());
  }

  private void promote(Cluster cluster, boolean killPrimary) {
    var primary = cluster.leader();
    var target = cluster.followers().get(random.nextInt(2));
    if (killPrimary) primary.kill();
    cluster.client().replication().withTimeout(Cluster.TIMEOUT).promote(target.name());
    if (killPrimary) primary.start();
  }

  private static void restart(Cluster cluster, ClusterNode node) {
    node.kill();
    if (cluster.nodes().contains(node)) cluster.awaitOtherLeader(node);
    node.start();
  }

  private static void pauseLeader(Cluster cluster) {
    var leader = cluster.leader();
    leader.pause();
    cluster.awaitOtherLeader(leader);
    leader.resume();
  }

  private void cutConnections(List<TcpRelay> relays, SplittableRandom times) {
    while (writing) {
      var next = acknowledged.get() + times.nextInt(1, CHANGES / 50 + 2);
      while (writing && acknowledged.get() < next) Await.pause();
      relays.forEach(TcpRelay::cut);
    }
  }

  private void verify(Kv kv, List<Watch> snapshots) {
    var stored = new TreeMap<String, String>();
    try (var scan = kv.scan(ScanOptions.prefix(PREFIX))) {
      scan.forEach(pair -> stored.put(pair.keyString(), pair.valueString()));
    }
    var end = kv.put("end", "").revision();
    Await.until(
        "all watchers have reached revision " + end,
        Cluster.TIMEOUT.multipliedBy(3),
        () -> watchers.stream().allMatch(watcher -> watcher.hasReached(end)),
        watchers::toString);
    var result = new WatchChecker().check(history.history());
    TestLog.line("%d changes, %d events checked", acknowledged.get(), result.operations());
    assertTrue(result.isValid(), () -> describe(result));
    assertTrue(result.operations() >= (watchers.size() - 1L) * CHANGES);
    for (var snapshot : snapshots) {
      assertTrue(stored.equals(replay(snapshot, end)), "a watcher's copy differs from the keys");
    }
  }

  /** Returns the keys that result from a snapshot and its changes up to the given revision. */
  private static Map<String, String> replay(Watch snapshot, long end) {
    var derived = new TreeMap<String, String>();
    var complete = false;
    for (var event = next(snapshot); !complete || event.revision() < end; event = next(snapshot)) {
      complete |= event.type() == WatchEvent.Type.SNAPSHOT_COMPLETE;
      var put = event.type() == WatchEvent.Type.PUT;
      event
          .kv()
          .ifPresent(
              it -> derived.compute(it.keyString(), (_, _) -> put ? it.valueString() : null));
    }
    return derived;
  }

  private static String describe(CheckResult result) {
    return result.violations().stream().map(Violation::explanation).toList()
        + " "
        + result.unknowns();
  }

  private static WatchEvent next(Watch watch) {
    return watch.poll(Cluster.TIMEOUT).orElseThrow();
  }

  private Watcher watcher(String name, String prefix) {
    var watcher = history.new Watcher(name, prefix);
    watchers.add(watcher);
    return watcher;
  }

  private void listen(Kv kv, String name, String prefix) {
    // Closing the client ends the watch.
    var _ = kv.watchPrefix(prefix).withProgress().listen(watcher(name, prefix));
  }

  /** Closes the watch at random events, even within transactions, and resumes from its cursor. */
  private void reopenOften(Kv kv, Watcher watcher) {
    var builder = kv.watchPrefix(watcher.prefix).withProgress();
    var first = builder.open();
    var lengths = random.split();
    tasks.add(start(() -> consume(builder, first, watcher, lengths)));
  }

  private void consume(
      WatchBuilder builder, Watch first, Watcher watcher, SplittableRandom lengths) {
    try {
      for (var watch = first; watching; watch = builder.resumeAfter(watch.cursor()).open()) {
        for (var i = lengths.nextInt(2, CHANGES / 100 + 10); i > 0 && watching; i--) {
          watch.poll(Duration.ofMillis(200)).ifPresent(watcher::onEvent);
        }
        watch.close();
      }
    } catch (QuorateException e) {
      watcher.onError(e);
    }
  }

  private static CompletableFuture<Void> start(Runnable task) {
    return CompletableFuture.runAsync(task, Thread::startVirtualThread);
  }

  /** Receives events only as the test requests them. */
  private record SlowSubscriber(Watcher watcher, CompletableFuture<Flow.Subscription> subscription)
      implements Flow.Subscriber<WatchEvent> {
    SlowSubscriber(Watcher watcher) {
      this(watcher, new CompletableFuture<>());
    }

    @Override
    public void onSubscribe(Flow.Subscription granted) {
      subscription.complete(granted);
    }

    @Override
    public void onNext(WatchEvent event) {
      watcher.onEvent(event);
    }

    @Override
    public void onError(Throwable error) {
      watcher.onError(error);
    }

    @Override
    public void onComplete() {}
  }

  /** Commits transactions that create, overwrite and delete keys of its own. */
  private final class Writer {
    private final Kv kv;
    private final int id;
    private final SplittableRandom choices;

    /** The keys that certainly exist, so that deleting one is always a change. */
    private final List<String> existing = new ArrayList<>();

    private long sequence;

    Writer(Kv kv, int id, SplittableRandom choices) {
      this.kv = kv;
      this.id = id;
      this.choices = choices;
    }

    void run() {
      while (writing) {
        var size = 1 + choices.nextInt(MAX_TRANSACTION_SIZE);
        allowance.acquireUninterruptibly(size);
        commit(size);
      }
    }

    private void commit(int size) {
      var changes = new ArrayList<List<?>>();
      var operations = new ArrayList<Op>();
      var written = new ArrayList<String>();
      for (var i = 0; i < size; i++) {
        var unique = id + "-" + sequence++;
        var reuse = existing.size() > 500 || (!existing.isEmpty() && choices.nextBoolean());
        var key =
            reuse
                ? existing.remove(choices.nextInt(existing.size()))
                : PREFIX + (choices.nextBoolean() ? "a/" : "b/") + unique;
        // The checker identifies a transaction with an unknown outcome by its first value.
        var value = i > 0 && reuse && choices.nextInt(3) == 0 ? null : unique + ".".repeat(50);
        changes.add(Arrays.asList(key, value));
        operations.add(value == null ? Op.delete(key) : Op.put(key, value));
        if (value != null) written.add(key);
      }
      try {
        var result = kv.transaction(Transaction.when().then(operations.toArray(Op[]::new)));
        history.commit(changes, Outcome.OK, result.revision());
        existing.addAll(written);
        acknowledged.addAndGet(size);
      } catch (QuorateException e) {
        var failed = e.outcome() == io.quorate.client.Outcome.NOT_APPLIED;
        history.commit(changes, failed ? Outcome.FAIL : Outcome.INFO, null);
        allowance.release(size);
      }
    }
  }

  @Test
  void afterAnAcceptedLossOnlyTheWatchersThatSawLostWritesFail() throws Exception {
    Cluster.named("watch-loss")
        .inProcess()
        .nodes(2)
        .primary("async")
        .mirror("m1", "n1", "n2")
        .run(cluster -> {
          cluster.start("m1");
          try (var members = cluster.clientBuilder().timeout(Cluster.TIMEOUT).build();
              var mirror = connectOnlyTo(cluster, List.of(cluster.node("m1").address()));
              var onMember = members.kv().watchPrefix(PREFIX).open();
              var onMirror = mirror.kv().watchPrefix(PREFIX).open()) {
            loseAWrite(cluster, List.of(onMember, onMirror));
          }
        });
  }

  private static void loseAWrite(Cluster cluster, List<Watch> watches) {
    var kv = cluster.client().kv().withTimeout(Cluster.TIMEOUT);
    kv.withWriteConcern(WriteConcern.parse("all")).put(PREFIX + "kept", "1");
    var beforeLoss = watches.stream().map(watch -> next(watch).cursor()).toList();
    assertEquals(beforeLoss.getFirst(), beforeLoss.getLast());
    cluster.node("n2").kill();
    var lost = kv.put(PREFIX + "lost", "2").revision();
    watches.forEach(watch -> assertEquals("2", next(watch).kv().orElseThrow().valueString()));
    cluster.node("n1").kill();
    cluster.node("n2").start();
    cluster.recreateClient();
    Await.until(
        "n2 is promoted",
        Cluster.TIMEOUT,
        () -> cluster.client().replication().promote("n2", DataLoss.ACCEPT).done(),
        cluster::describe);
    var promoted = cluster.client().kv().withTimeout(Cluster.TIMEOUT);
    // These writes reuse the log positions of the lost one.
    for (var i = 0; i < 5; i++) promoted.put(PREFIX + "new", "3");

    watches.forEach(watch -> assertThrows(RolledBackException.class, () -> next(watch)));
    var builder = promoted.watchPrefix(PREFIX);
    assertThrows(RolledBackException.class, builder.resumeAfter(watches.getFirst().cursor())::open);
    assertThrows(RolledBackException.class, builder.startAtRevision(lost + 1)::open);
    try (var unaffected = builder.resumeAfter(beforeLoss.getFirst()).open()) {
      assertEquals("3", next(unaffected).kv().orElseThrow().valueString());
    }
    cluster.node("n1").start();
  }
}
