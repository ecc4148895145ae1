package io.quorate.chaos.workload;

import io.grpc.StatusRuntimeException;
import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.LinearizabilityChecker;
import io.quorate.checker.LostWriteChecker;
import io.quorate.checker.SessionGuaranteeChecker;
import io.quorate.client.Bytes;
import io.quorate.client.Kv;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.proto.v1.Consistency;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * A register workload: all workers concurrently read, write, compare-and-set and delete a few keys,
 * and each key must be linearizable.
 *
 * <p>Two workers use regular clients. One worker per node uses a client that is pinned to that
 * node, and mostly reads. These clients record their own histories, including the version that a
 * compare-and-set expects. Another worker per node reads through raw gRPC. A regular client would
 * abandon an unresponsive node, but this worker's request is still pending when the node resumes.
 */
public final class RegisterWorkload implements Workload {
  private static final int REGULAR_WORKERS = 2;
  private static final int WORKERS_PER_NODE = 2;
  private static final Duration DIRECT_READ_TIMEOUT = Duration.ofSeconds(5);
  private static final int KEYS = 3;
  private static final int OPERATIONS_PER_GENERATION = 300;

  private final AtomicInteger operations = new AtomicInteger();

  @Override
  public String name() {
    return "registers";
  }

  @Override
  public List<Checker> checkers() {
    return List.of(
        new LinearizabilityChecker(InitialState.ABSENT),
        new LostWriteChecker(),
        new SessionGuaranteeChecker());
  }

  @Override
  public int workers(int nodes) {
    return REGULAR_WORKERS + WORKERS_PER_NODE * nodes;
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    if (number >= REGULAR_WORKERS + context.nodes().size()) {
      return directReader(context, number);
    }
    var regular = number < REGULAR_WORKERS;
    var name = regular ? "any-" + number : "at-" + context.node(number);
    var client =
        regular
            ? context.recordingClient(name)
            : context.recordingClient(name, context.node(number));
    return new Client(context, client, regular ? 40 : 80, number);
  }

  private Worker directReader(WorkloadContext context, int number) {
    var node = context.node(number);
    var recorder = context.recorder("stubborn-" + node);
    var random = context.random(number);
    return () -> {
      var key = nextKey(context, random).utf8();
      var read = recorder.invoke(OperationKind.READ, key, null);
      try {
        var seen = node.direct().get(key, Consistency.LINEARIZABLE, DIRECT_READ_TIMEOUT);
        read.ok(seen.value().orElse(null), OperationCompletion.NONE);
      } catch (StatusRuntimeException e) {
        read.fail();
        throw e;
      }
    };
  }

  /**
   * Picks a key from a small set, so that workers contend for the same keys. The set is replaced
   * regularly, because operations with an unknown outcome accumulate on a key and slow down the
   * linearizability checker.
   */
  private Bytes nextKey(WorkloadContext context, SplittableRandom random) {
    var generation = operations.getAndIncrement() / OPERATIONS_PER_GENERATION;
    return key(context, generation * KEYS + random.nextInt(KEYS));
  }

  private static Bytes key(WorkloadContext context, int number) {
    return Bytes.utf8(context.key(Integer.toString(number)));
  }

  private final class Client implements Worker {
    private final WorkloadContext context;
    private final Kv kv;
    private final String valuePrefix;
    private final int readPercent;
    private final SplittableRandom random;
    private final Map<Bytes, Long> seen = new HashMap<>();
    private int written;

    Client(WorkloadContext context, QuorateClient client, int readPercent, int number) {
      this.context = context;
      this.kv = client.kv();
      this.readPercent = readPercent;
      this.valuePrefix = number + "-";
      this.random = context.random(number);
    }

    @Override
    public void step() {
      var key = nextKey(context, random);
      if (random.nextInt(100) < readPercent) {
        kv.get(key).kv().ifPresent(found -> seen.put(key, found.version()));
        return;
      }
      switch (random.nextInt(10)) {
        case 0 -> {
          kv.delete(key);
          seen.remove(key);
        }
        case 1, 2, 3, 4 -> compareAndSet(key);
        default -> seen.put(key, kv.put(key, value()).version());
      }
    }

    private void compareAndSet(Bytes key) {
      try {
        var options = PutOptions.defaults().ifVersion(seen.getOrDefault(key, 0L));
        seen.put(key, kv.put(key, value(), options).version());
      } catch (PreconditionFailedException e) {
        kv.get(key)
            .kv()
            .ifPresentOrElse(current -> seen.put(key, current.version()), () -> seen.remove(key));
      }
    }

    private Bytes value() {
      return Bytes.utf8(valuePrefix + written++);
    }
  }

  @Override
  public void finish(WorkloadContext context) {
    var keys = (operations.get() / OPERATIONS_PER_GENERATION + 1) * KEYS;
    context.readOnAllNodes(IntStream.range(0, keys).mapToObj(key -> key(context, key)).toList());
  }
}
