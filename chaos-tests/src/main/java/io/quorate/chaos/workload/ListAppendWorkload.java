package io.quorate.chaos.workload;

import io.quorate.checker.Checker;
import io.quorate.checker.ListAppendChecker;
import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.QuorateException;
import io.quorate.client.Transaction;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.history.Recorder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The list-append workload of Jepsen's Elle checker, which tests strict serializability. Each
 * transaction reads one to three lists of integers and appends to some of them. A transaction that
 * conflicts with another transaction has no effect.
 */
public final class ListAppendWorkload implements Workload {
  private static final int KEYS = 4;
  private static final int TRANSACTIONS_PER_GENERATION = 80;
  private static final int MAX_KEYS_PER_TRANSACTION = 3;

  private final AtomicInteger transactions = new AtomicInteger();
  private final AtomicLong elements = new AtomicLong();

  @Override
  public String name() {
    return "list-appends";
  }

  @Override
  public List<Checker> checkers() {
    return List.of(new ListAppendChecker());
  }

  @Override
  public int workers(int nodes) {
    return 1 + nodes;
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    var client = number == 0 ? context.client() : context.client(context.node(number));
    return new Client(context, client.kv(), number);
  }

  private static String key(WorkloadContext context, int number) {
    return context.key(Integer.toString(number));
  }

  /**
   * One step of a transaction: reads the list under {@code key} and, unless {@code element} is 0,
   * appends that element.
   */
  private record Step(String key, long element) {
    /**
     * Returns this step in Elle's history format, as a read and an optional append. The read's
     * value is null if the read has not completed yet.
     */
    Stream<Object> microOperations(Optional<List<Long>> seen) {
      Object read = Arrays.asList("r", key, seen.orElse(null));
      return element == 0
          ? Stream.of(read)
          : Stream.of(read, (Object) List.of("append", key, element));
    }
  }

  private final class Client implements Worker {
    private final WorkloadContext context;
    private final Kv kv;
    private final Recorder recorder;
    private final SplittableRandom random;

    Client(WorkloadContext context, Kv kv, int number) {
      this.context = context;
      this.kv = kv;
      this.recorder = context.recorder("worker-" + number);
      this.random = context.random(number);
    }

    @Override
    public void step() {
      var steps = plan();
      var invocation =
          steps.stream().flatMap(step -> step.microOperations(Optional.empty())).toList();
      var recorded = recorder.invoke(OperationKind.TXN, null, invocation);
      try {
        var found = kv.multiGet(steps.stream().map(step -> Bytes.utf8(step.key())).toList()).kvs();
        if (!append(steps, found)) {
          recorded.fail();
          throw new NoEffectException("conflict with a concurrent transaction");
        }
        recorded.ok(microOperations(steps, found), OperationCompletion.NONE);
      } catch (QuorateException e) {
        OutcomeRecorder.failed(recorded, e);
        throw e;
      }
    }

    private List<Step> plan() {
      var first = transactions.getAndIncrement() / TRANSACTIONS_PER_GENERATION * KEYS;
      var count = 1 + random.nextInt(MAX_KEYS_PER_TRANSACTION);
      var offset = random.nextInt(KEYS);
      var steps = new ArrayList<Step>();
      for (var i = 0; i < count; i++) {
        var element = random.nextInt(100) < 60 ? elements.incrementAndGet() : 0;
        steps.add(new Step(key(context, first + (offset + i) % KEYS), element));
      }
      return steps;
    }

    /**
     * Commits the appends. Returns false, without any effect, if a concurrent transaction changed
     * one of the lists.
     */
    private boolean append(List<Step> steps, List<Optional<KeyValue>> found) {
      var compares = new ArrayList<Compare>();
      var puts = new ArrayList<Op>();
      for (var i = 0; i < steps.size(); i++) {
        var step = steps.get(i);
        var version = found.get(i).map(KeyValue::version).orElse(0L);
        compares.add(Compare.version(step.key()).equalTo(version));
        if (step.element() != 0) {
          puts.add(Op.put(step.key(), appended(found.get(i), step.element())));
        }
      }
      // A read-only transaction needs no commit, because the multi-get read a single snapshot.
      var commit = Transaction.when(compares.toArray(Compare[]::new)).then(puts.toArray(Op[]::new));
      return puts.isEmpty() || kv.transaction(commit).succeeded();
    }
  }

  private static String appended(Optional<KeyValue> list, long element) {
    return list.map(kv -> kv.valueString() + " ").orElse("") + element;
  }

  private static List<Long> elements(Optional<KeyValue> list) {
    return list.stream()
        .flatMap(kv -> Stream.of(kv.valueString().split(" ")))
        .map(Long::valueOf)
        .toList();
  }

  private static List<Object> microOperations(List<Step> steps, List<Optional<KeyValue>> found) {
    var operations = new ArrayList<Object>();
    for (var i = 0; i < steps.size(); i++) {
      steps.get(i).microOperations(Optional.of(elements(found.get(i)))).forEach(operations::add);
    }
    return operations;
  }

  @Override
  public void finish(WorkloadContext context) {
    var recorder = context.recorder("final");
    var keys = (transactions.get() / TRANSACTIONS_PER_GENERATION + 1) * KEYS;
    for (var node : context.nodes()) {
      var kv = context.client(node).kv();
      for (var first = 0; first < keys; first += KEYS) {
        var steps = new ArrayList<Step>();
        for (var key = first; key < first + KEYS; key++) {
          steps.add(new Step(key(context, key), 0));
        }
        var invocation =
            steps.stream().flatMap(step -> step.microOperations(Optional.empty())).toList();
        var recorded = recorder.invoke(OperationKind.TXN, null, invocation);
        var keysToRead = steps.stream().map(step -> Bytes.utf8(step.key())).toList();
        var found =
            context.retry(
                "the final reads on " + node + " succeed", () -> kv.multiGet(keysToRead).kvs());
        recorded.ok(microOperations(steps, found), OperationCompletion.NONE);
      }
    }
  }
}
