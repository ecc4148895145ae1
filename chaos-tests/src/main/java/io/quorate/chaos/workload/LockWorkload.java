package io.quorate.chaos.workload;

import io.quorate.checker.Checker;
import io.quorate.checker.MutualExclusionChecker;
import io.quorate.client.Compare;
import io.quorate.client.Op;
import io.quorate.client.OpResult;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Transaction;
import io.quorate.history.OperationCompletion;
import io.quorate.history.OperationKind;
import io.quorate.history.Recorder;
import io.quorate.history.Version;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A distributed lock workload. The lock is a key attached to a lease: the client that creates the
 * key holds the lock until the lease ends. The key's create index is the fencing token for the
 * holder's writes to the protected key. Half of the holders let the lease expire instead of
 * revoking it.
 */
public final class LockWorkload implements Workload {
  private static final Duration TTL = Duration.ofSeconds(1);

  /**
   * The fraction of the lease TTL during which a client assumes that it still holds the lock. The
   * margin is needed because the cluster's lease clock may run 5% faster than the client's clock
   * while it catches up with the wall clock.
   */
  private static final double SAFE_TTL_FRACTION = 0.9;

  private static final int WRITES = 3;

  /**
   * The approximate number of operations that other workloads complete during one lock TTL. This
   * workload is slower by that factor while it waits for an abandoned lock to expire.
   */
  private static final int STEPS_PER_TTL = 50;

  @Override
  public String name() {
    return "locks";
  }

  @Override
  public List<Checker> checkers() {
    return List.of(new MutualExclusionChecker());
  }

  @Override
  public int workers(int nodes) {
    return 1 + nodes;
  }

  @Override
  public int minOperations(int defaultCount) {
    return Math.ceilDiv(defaultCount, STEPS_PER_TTL);
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    var client = number == 0 ? context.client() : context.client(context.node(number));
    return new Contender(context, client, number);
  }

  private static final class Contender implements Worker {
    private final QuorateClient client;
    private final String lock;
    private final String data;
    // Locking and writing use separate recorders. The checker matches a release to its acquisition
    // by process ID, and a write with an unknown outcome in between would change that ID.
    private final Recorder lockRecorder;
    private final Recorder writeRecorder;
    private final SplittableRandom random;
    private final int number;
    private int written;

    Contender(WorkloadContext context, QuorateClient client, int number) {
      this.client = client;
      this.lock = context.key("lock");
      this.data = context.key("data");
      this.lockRecorder = context.recorder("holder-" + number);
      this.writeRecorder = context.recorder("writer-" + number);
      this.random = context.random(number);
      this.number = number;
    }

    @Override
    public void step() {
      if (client.kv().get(lock).found()) {
        throw new NoEffectException("the lock is held");
      }
      var requestedAt = System.nanoTime();
      var lease = client.leases().grant(TTL).id();
      var validUntil = requestedAt + (long) (TTL.toNanos() * SAFE_TTL_FRACTION);
      var fencingToken = acquire(lease, validUntil);
      if (fencingToken == 0) {
        client.leases().revoke(lease);
        throw new NoEffectException("another client acquired the lock first");
      }
      for (var i = 0; i < WRITES; i++) {
        write(fencingToken);
      }
      if (random.nextBoolean()) {
        var release = lockRecorder.invoke(OperationKind.RELEASE, lock, null);
        // The holder stops relying on the lock now, whether or not the revocation succeeds.
        release.ok(OperationCompletion.NONE);
        client.leases().revoke(lease);
      }
    }

    /**
     * Tries to acquire the lock. Returns the fencing token, or 0 if another client holds the lock.
     */
    private long acquire(long lease, long validUntil) {
      var acquire = lockRecorder.invoke(OperationKind.ACQUIRE, lock, null);
      try {
        var options = PutOptions.defaults().ifAbsent().withLease(lease);
        var fencingToken = client.kv().put(lock, Integer.toString(number), options).createIndex();
        acquire.ok(fencingToken, OperationCompletion.granted(fencingToken, validUntil));
        return fencingToken;
      } catch (PreconditionFailedException taken) {
        acquire.fail();
        return 0;
      } catch (QuorateException e) {
        HistoryCompletions.failed(acquire, e);
        throw e;
      }
    }

    /**
     * Writes the protected key under the fencing token. The write fails if the lock has since been
     * lost.
     */
    private void write(long fencingToken) {
      var value = number + "-" + written++;
      var write = writeRecorder.invoke(OperationKind.WRITE, data, value);
      try {
        var transaction =
            Transaction.when(Compare.createIndex(lock).equalTo(fencingToken))
                .then(Op.put(data, value));
        var result = client.kv().transaction(transaction);
        if (result.succeeded()) {
          var put = (OpResult.Put) result.results().get(0);
          write.ok(
              OperationCompletion.fenced(
                  fencingToken, new Version(put.createIndex(), put.version())));
        } else {
          write.fail();
        }
      } catch (QuorateException e) {
        HistoryCompletions.failed(write, e);
        throw e;
      }
    }
  }
}
