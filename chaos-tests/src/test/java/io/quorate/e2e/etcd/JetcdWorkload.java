package io.quorate.e2e.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.Status;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.workload.Worker;
import io.quorate.chaos.workload.Workload;
import io.quorate.chaos.workload.WorkloadContext;
import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.LinearizabilityChecker;
import io.quorate.checker.WatchChecker;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.history.RecordedOperation;
import io.quorate.history.Recorder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Reads, writes, compares and deletes a few keys through jetcd, and watches them. Each key must be
 * linearizable, and each watch must deliver every change once, with its previous value. One worker
 * is pinned to each node. jetcd itself resumes the watches, as it would in an application.
 */
final class JetcdWorkload implements Workload {
  private static final String PREFIX = "jetcd/";
  private static final int UNPINNED_WORKERS = 2;
  private static final int WATCHERS = 3;
  private static final int KEYS = 3;

  /** Unknown outcomes slow down the checker, so the workers regularly move to new keys. */
  private static final int OPERATIONS_PER_GENERATION = 60;

  private final AtomicInteger operations = new AtomicInteger();
  private final List<Watcher> watchers = new ArrayList<>();

  @Override
  public String name() {
    return "jetcd";
  }

  @Override
  public void configure(ClusterBuilder cluster) {
    // A watch must be able to resume after any fault.
    cluster.set("etcd.enabled", "true").set("change_log.bytes", "512MiB");
  }

  @Override
  public List<Checker> checkers() {
    return List.of(new LinearizabilityChecker(InitialState.ABSENT), new WatchChecker());
  }

  @Override
  public int workers(int nodes) {
    return UNPINNED_WORKERS + nodes;
  }

  @Override
  public void prepare(WorkloadContext context) {
    var kv = connect(context, context.nodes()).getKVClient();
    var start =
        context
            .retry("a read succeeds", () -> join(kv.get(bytes(PREFIX))))
            .getHeader()
            .getRevision();
    var options =
        WatchOption.builder().isPrefix(true).withPrevKV(true).withRevision(start + 1).build();
    for (var number = 0; number < WATCHERS; number++) {
      var watcher = new Watcher(context.recorder("watcher-" + number), start);
      watchers.add(watcher);
      connect(context, context.nodes())
          .getWatchClient()
          .watch(bytes(PREFIX), options, watcher::receive, watcher::failed);
    }
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    var nodes = number < UNPINNED_WORKERS ? context.nodes() : List.of(context.node(number));
    return new Caller(context, nodes, number);
  }

  @Override
  public void finish(WorkloadContext context) {
    var caller = new Caller(context, context.nodes(), -1);
    var keys = (operations.get() / OPERATIONS_PER_GENERATION + 1) * KEYS;
    for (var number = 0; number < keys; number++) {
      var key = PREFIX + number;
      context.retry("a final read succeeds", () -> caller.get(key));
    }
    long last = context.retry("the last put succeeds", () -> caller.put(PREFIX + "last"));
    for (var watcher : watchers) {
      await().atMost(Cluster.TIMEOUT).untilAsserted(() -> watcher.assertReached(last));
    }
  }

  private static Client connect(WorkloadContext context, List<ClusterNode> nodes) {
    var urls = nodes.stream().map(node -> "http://" + node.etcd()).toArray(String[]::new);
    return context.register(Client.builder().endpoints(urls).waitForReady(false).build());
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static @Nullable String value(KeyValue record) {
    return record.getVersion() == 0 ? null : record.getValue().toString(UTF_8);
  }

  private static OperationCompletion at(long revision) {
    return new OperationCompletion(null, null, null, null, null, null, null, null, revision, null);
  }

  /** Waits for a reply, and records a failure as the outcome of the given operations. */
  private static <T> T join(CompletableFuture<T> reply, RecordedOperation... recorded) {
    try {
      return reply.orTimeout(2, TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      var status = Status.fromThrowable(e);
      // Applications repeat a write after these errors, so the write must not have been applied.
      var notApplied =
          List.of("etcdserver: no leader", "etcdserver: too many requests")
              .contains(String.valueOf(status.getDescription()));
      List.of(recorded).forEach(notApplied ? RecordedOperation::fail : RecordedOperation::info);
      throw status.asRuntimeException();
    }
  }

  /** Records each write twice: as an operation on a register, and as a commit for the watches. */
  private final class Caller implements Worker {
    private final KV kv;
    private final Recorder recorder;
    private final SplittableRandom random;
    private final int number;
    private final Map<String, @Nullable String> seen = new HashMap<>();
    private int written;

    Caller(WorkloadContext context, List<ClusterNode> nodes, int number) {
      this.recorder = context.recorder("caller-" + number);
      this.kv = connect(context, nodes).getKVClient();
      this.random = context.random(number);
      this.number = number;
    }

    @Override
    public void step() {
      var generation = operations.getAndIncrement() / OPERATIONS_PER_GENERATION;
      var key = PREFIX + (generation * KEYS + random.nextInt(KEYS));
      switch (random.nextInt(10)) {
        case 0 -> compareAndSet(key, seen.get(key) == null ? uniqueValue() : null);
        case 1, 2 -> compareAndSet(key, uniqueValue());
        case 3, 4 -> put(key);
        default -> get(key);
      }
    }

    private String uniqueValue() {
      return number + "-" + written++;
    }

    /** Returns the revision of the read. */
    long get(String key) {
      var read = recorder.invoke(OperationKind.READ, key, null);
      var reply = join(kv.get(bytes(key)), read);
      seen.put(key, reply.getKvs().isEmpty() ? null : value(reply.getKvs().getFirst()));
      read.ok(seen.get(key), OperationCompletion.NONE);
      return reply.getHeader().getRevision();
    }

    /** Returns the revision of the write. */
    long put(String key) {
      var value = uniqueValue();
      var write = recorder.invoke(OperationKind.WRITE, key, value);
      var commit = recorder.invoke(OperationKind.COMMIT, null, List.of(List.of(key, value)));
      var revision =
          join(kv.put(bytes(key), bytes(value)), write, commit).getHeader().getRevision();
      write.ok(OperationCompletion.NONE);
      commit.ok(at(revision));
      seen.put(key, value);
      return revision;
    }

    /** Deletes the key if the value is null. A second key identifies the commit in that case. */
    private void compareAndSet(String key, @Nullable String value) {
      var expected = seen.get(key);
      var marker = List.of(PREFIX + "marker", uniqueValue());
      var swap = recorder.invoke(OperationKind.CAS, key, Arrays.asList(expected, value));
      var commit =
          recorder.invoke(OperationKind.COMMIT, null, List.of(Arrays.asList(key, value), marker));
      var target = expected == null ? CmpTarget.version(0) : CmpTarget.value(bytes(expected));
      var transaction =
          kv.txn()
              .If(new Cmp(bytes(key), Cmp.Op.EQUAL, target))
              .Then(
                  value == null
                      ? Op.delete(bytes(key), DeleteOption.DEFAULT)
                      : Op.put(bytes(key), bytes(value), PutOption.DEFAULT),
                  Op.put(bytes(marker.getFirst()), bytes(marker.getLast()), PutOption.DEFAULT));
      var reply = join(transaction.commit(), swap, commit);
      if (reply.isSucceeded()) {
        swap.ok(OperationCompletion.NONE);
        commit.ok(at(reply.getHeader().getRevision()));
        seen.put(key, value);
      } else {
        swap.fail();
        commit.fail();
      }
    }
  }

  private static final class Watcher {
    private final Recorder recorder;
    private final Map<String, @Nullable String> values = new HashMap<>();
    private final List<Long> wrongPreviousValues = new ArrayList<>();
    private long revision;
    private @Nullable Throwable lastFailure;

    Watcher(Recorder recorder, long start) {
      this.recorder = recorder;
      recorder.invoke(OperationKind.WATCH, PREFIX, null).ok(List.of(), at(start));
    }

    synchronized void receive(WatchResponse response) {
      var rows = new ArrayList<List<?>>();
      var events = response.getEvents();
      for (var i = 0; i < events.size(); i++) {
        var record = events.get(i).getKeyValue();
        var key = record.getKey().toString(UTF_8);
        revision = record.getModRevision();
        var last =
            i + 1 == events.size() || events.get(i + 1).getKeyValue().getModRevision() != revision;
        rows.add(Arrays.<@Nullable Object>asList(revision, key, value(record), last));
        if (!Objects.equals(values.put(key, value(record)), value(events.get(i).getPrevKV()))) {
          wrongPreviousValues.add(revision);
        }
      }
      recorder.invoke(OperationKind.WATCH, PREFIX, null).ok(rows, OperationCompletion.NONE);
    }

    synchronized void failed(Throwable failure) {
      lastFailure = failure;
    }

    synchronized void assertReached(long last) {
      assertTrue(
          revision >= last,
          "a watch is at revision %d of %d; last error: %s".formatted(revision, last, lastFailure));
      assertEquals(List.of(), wrongPreviousValues, "the revisions with a wrong previous value");
    }
  }
}
