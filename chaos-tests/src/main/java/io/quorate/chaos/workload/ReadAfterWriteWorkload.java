package io.quorate.chaos.workload;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.LinearizabilityChecker;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.proto.v1.Consistency;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A workload that writes a new key, and reads it on a given node as soon as the write has been
 * acknowledged. Another read on that node starts just before the write. If the node receives its
 * messages late, the read index of that read is still pending, and too old for the second one.
 */
public final class ReadAfterWriteWorkload implements Workload {
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(2);

  private final AtomicLong keys = new AtomicLong();

  @Override
  public String name() {
    return "read-after-write";
  }

  @Override
  public List<Checker> checkers() {
    return List.of(new LinearizabilityChecker(InitialState.ABSENT));
  }

  @Override
  public int workers(int nodes) {
    return nodes;
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    var node = context.node(number);
    var writer = context.recordingClient("writer-" + node).kv();
    var reader = context.recorder("reader-" + node);
    return () -> {
      if (!node.isUp()) throw new NoEffectException(node + " is not running");
      var key = context.key(Long.toString(keys.incrementAndGet()));
      var earlier = CompletableFuture.runAsync(() -> read(node, key), Thread::startVirtualThread);
      try {
        writer.put(key, "written");
        var read = reader.invoke(OperationKind.READ, key, null);
        try {
          read.ok(read(node, key), OperationCompletion.NONE);
        } catch (StatusRuntimeException e) {
          read.fail();
          throw e;
        }
      } finally {
        earlier.exceptionally(_ -> null).join();
      }
    };
  }

  private static @Nullable String read(ClusterNode node, String key) {
    return node.direct().get(key, Consistency.LINEARIZABLE, READ_TIMEOUT).value().orElse(null);
  }
}
