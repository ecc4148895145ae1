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
 * A distributed lock workload. The lock is a key attached to a lease, and the client that creates
 * the key holds the lock until the lease expires or is revoked. The revision at which the key was
 * created serves as the fencing token for the holder's writes. Half of the holders let the lease
 * expire instead of revoking it.
 */
public final class LockWorkload implements Workload {
  private static final Duration TTL = Duration.ofSeconds(1);

  /**
   * The fraction of the lease TTL during which a client assumes that it still holds the lock. A
   * margin is needed because the cluster measures TTLs with its own clock, which runs up to 5% fast
   * while catching up with the wall clock.
   */
  private static final double SAFE_TTL_FRACTION = 0.9;

  private static final int WRITES = 3;

  /**
   * The approximate number of operations that other workloads complete during one lock TTL. In the
   * same time, this workload may complete only one operation, because it has to wait for an
   * abandoned lock to expire.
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
    // Record lock operations separately from writes. The checker pairs each lock release with its
    // acquisition by Jepsen process ID, and a recorder switches to a new process ID after a write
    // with an unknown outcome.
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
        // Record the lock as released now, because the client stops using the lock even if
        // revoking its lease fails.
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
        var options = PutOptions.defaults().ifAbsent().withLeaseId(lease);
        var fencingToken =
            client.kv().put(lock, Integer.toString(number), options).createRevision();
        acquire.ok(fencingToken, OperationCompletion.granted(fencingToken, validUntil));
        return fencingToken;
      } catch (PreconditionFailedException taken) {
        acquire.fail();
        return 0;
      } catch (QuorateException e) {
        OutcomeRecorder.failed(acquire, e);
        throw e;
      }
    }

    /**
     * Writes the key that the lock protects. The write is conditional on the fencing token, so it
     * fails if this client no longer holds the lock.
     */
    private void write(long fencingToken) {
      var value = number + "-" + written++;
      var write = writeRecorder.invoke(OperationKind.WRITE, data, value);
      try {
        var transaction =
            Transaction.when(Compare.createRevision(lock).equalTo(fencingToken))
                .then(Op.put(data, value));
        var result = client.kv().transaction(transaction);
        if (result.succeeded()) {
          var put = (OpResult.Put) result.results().get(0);
          write.ok(
              OperationCompletion.fenced(
                  fencingToken, new Version(put.createRevision(), put.version())));
        } else {
          write.fail();
        }
      } catch (QuorateException e) {
        OutcomeRecorder.failed(write, e);
        throw e;
      }
    }
  }
}
