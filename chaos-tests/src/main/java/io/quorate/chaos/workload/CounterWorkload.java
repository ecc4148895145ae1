package io.quorate.chaos.workload;

import io.quorate.chaos.load.CounterIncrementer;
import io.quorate.checker.Checker;
import io.quorate.checker.CounterChecker;
import io.quorate.checker.InitialState;
import io.quorate.client.Compare;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.OperationId;
import io.quorate.client.OperationOutcome;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.SessionExpiredException;
import io.quorate.client.Transaction;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.history.RecordedOperation;
import io.quorate.history.Recorder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * A counter workload in which all workers increment one key with a read followed by a conditional
 * write.
 *
 * <p>The plain variant records a timed-out write as indeterminate. The exactly-once variant uses a
 * short timeout to provoke many timeouts, and asks the cluster for the outcome of each such write.
 * Every increment is then known to have been applied either exactly once or not at all.
 */
public final class CounterWorkload implements Workload {
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);

  private final String name;
  private final boolean resolving;

  private CounterWorkload(String name, boolean resolving) {
    this.name = name;
    this.resolving = resolving;
  }

  public static CounterWorkload plain() {
    return new CounterWorkload("counter", false);
  }

  /**
   * Returns a counter workload that asks the cluster whether each timed-out increment was applied,
   * so that the checker knows the exact count.
   */
  public static CounterWorkload exactlyOnce() {
    return new CounterWorkload("exactly-once", true);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public List<Checker> checkers() {
    return List.of(new CounterChecker(InitialState.ABSENT));
  }

  @Override
  public int workers(int nodes) {
    return 1 + nodes;
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    var client = number == 0 || resolving ? context.client() : context.client(context.node(number));
    return new Client(context, client, number);
  }

  private static String key(WorkloadContext context) {
    return context.key("sum");
  }

  private final class Client implements Worker {
    private final WorkloadContext context;
    private final String key;
    private final QuorateClient client;
    private final Kv kv;
    private final Recorder recorder;
    private final SplittableRandom random;

    Client(WorkloadContext context, QuorateClient client, int number) {
      this.context = context;
      this.key = key(context);
      this.client = client;
      this.kv = resolving ? client.kv().withTimeout(SHORT_TIMEOUT) : client.kv();
      this.recorder = context.recorder("worker-" + number);
      this.random = context.random(number);
    }

    @Override
    public void step() {
      if (random.nextInt(100) < 70) {
        add();
      } else {
        read(kv, key, recorder);
      }
    }

    private void add() {
      var add = recorder.invoke(OperationKind.ADD, key, 1L);
      try {
        if (!increment()) {
          add.fail();
          throw new NoEffectException("conflict with a concurrent increment");
        }
        add.ok(OperationCompletion.NONE);
      } catch (QuorateException e) {
        if (resolving && e.outcome() == Outcome.UNKNOWN) {
          resolveAndRecord(add, e);
        } else {
          OutcomeRecorder.failed(add, e);
        }
        throw e;
      }
    }

    /** Attempts one increment. Returns false if a concurrent write changed the counter first. */
    private boolean increment() {
      var current = kv.get(key).kv();
      long version = current.map(pair -> pair.version()).orElse(0L);
      var next =
          Long.toString(current.map(pair -> Long.parseLong(pair.valueString())).orElse(0L) + 1);
      if (random.nextBoolean()) {
        var transaction =
            Transaction.when(Compare.version(key).equalTo(version)).then(Op.put(key, next));
        return kv.transaction(transaction).succeeded();
      }
      try {
        kv.put(key, next, PutOptions.defaults().ifVersion(version));
        return true;
      } catch (PreconditionFailedException e) {
        return false;
      }
    }

    private void resolveAndRecord(RecordedOperation add, QuorateException unknown) {
      var operation = unknown.operationId().orElseThrow(() -> unknown);
      var resolution = resolve(operation);
      if (resolution.isEmpty()) {
        add.info();
      } else if (CounterIncrementer.tookEffect(resolution.get())) {
        add.ok(OperationCompletion.NONE);
      } else {
        add.fail();
      }
    }

    /**
     * Asks the cluster whether a write with an unknown outcome was applied. Returns empty if the
     * client session has expired, in which case the outcome stays unknown.
     */
    private Optional<OperationOutcome> resolve(OperationId operation) {
      return context.retry(
          operation + " is resolved",
          () -> {
            try {
              return Optional.of(client.resolve(operation));
            } catch (SessionExpiredException e) {
              return Optional.empty();
            }
          });
    }
  }

  private static void read(Kv kv, String key, Recorder recorder) {
    var read = recorder.invoke(OperationKind.READ, key, null);
    try {
      var found = kv.get(key);
      read.ok(
          found.valueString().map(Long::valueOf).orElse(0L),
          OutcomeRecorder.read(found.kv(), found.header(), "linearizable"));
    } catch (QuorateException e) {
      read.fail();
      throw e;
    }
  }

  @Override
  public void finish(WorkloadContext context) {
    var recorder = context.recorder("final");
    for (var node : context.nodes()) {
      var kv = context.client(node).kv();
      context.retry(
          "the final read on " + node + " succeeds",
          () -> {
            read(kv, key(context), recorder);
            return true;
          });
    }
  }
}
