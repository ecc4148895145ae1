package io.quorate.chaos.workload;

import io.quorate.checker.Checker;
import io.quorate.checker.SessionGuaranteeChecker;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.Kv;
import io.quorate.client.QuorateException;
import io.quorate.history.OperationKind;
import io.quorate.history.Recorder;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Checks read-your-writes and monotonic reads. Each worker sends every request to a random node and
 * carries a consistency token from one request to the next.
 */
public final class SessionWorkload implements Workload {
  private static final int KEYS = 2;

  /**
   * The request timeout. Requests go to random nodes, so a third of them time out while one of
   * three nodes is down. A short timeout keeps these requests from stalling the workload.
   */
  private static final Duration TIMEOUT = Duration.ofMillis(700);

  @Override
  public String name() {
    return "sessions";
  }

  @Override
  public List<Checker> checkers() {
    return List.of(new SessionGuaranteeChecker());
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    var nodes =
        context.nodes().stream()
            .map(node -> context.client(node).kv().withTimeout(TIMEOUT))
            .toList();
    return new User(context, nodes, number);
  }

  private static final class User implements Worker {
    private final WorkloadContext context;
    private final List<Kv> nodes;
    private final Recorder recorder;
    private final SplittableRandom random;
    private final int number;
    private @Nullable ConsistencyToken token;
    private int written;

    User(WorkloadContext context, List<Kv> nodes, int number) {
      this.context = context;
      this.nodes = nodes;
      this.number = number;
      this.recorder = context.recorder("user-" + number);
      this.random = context.random(number);
    }

    @Override
    public void step() {
      var kv = nodes.get(random.nextInt(nodes.size()));
      var key = context.key(Integer.toString(random.nextInt(KEYS)));
      if (random.nextInt(100) < 40) {
        write(kv, key);
      } else {
        read(kv, key);
      }
    }

    private void write(Kv kv, String key) {
      var value = number + "-" + written++;
      var write = recorder.invoke(OperationKind.WRITE, key, value);
      try {
        var put = kv.put(key, value);
        write.ok(OutcomeRecorder.written(put));
        advanceToken(put.write().token());
      } catch (QuorateException e) {
        OutcomeRecorder.failed(write, e);
        throw e;
      }
    }

    private void read(Kv kv, String key) {
      // Read with session consistency. At this level, only the client's consistency token (its
      // latest observed log position) prevents a lagging node from returning stale data.
      var session = kv.withConsistency(Consistency.SESSION);
      var reader = token == null ? session : session.withToken(token);
      var read = recorder.invoke(OperationKind.READ, key, null);
      try {
        var found = reader.get(key);
        read.ok(
            found.valueString().orElse(null),
            OutcomeRecorder.read(found.kv(), found.header(), "session"));
        advanceToken(found.header().token());
      } catch (QuorateException e) {
        read.fail();
        throw e;
      }
    }

    private void advanceToken(ConsistencyToken other) {
      token = token == null ? other : token.max(other);
    }
  }
}
