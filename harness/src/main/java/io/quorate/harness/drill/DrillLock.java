package io.quorate.harness.drill;

import io.quorate.client.LeaseKeepAlive;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Ensures that only one drill (fault-injection test) runs against a cluster at a time. Two
 * simultaneous faults can cause an outage even if the cluster tolerates each one alone. The lock is
 * a key with a lease, stored in the cluster itself. It therefore also excludes drills on other
 * machines, and it expires if the drill process is killed.
 */
public final class DrillLock implements AutoCloseable {
  public static final String KEY = "quorate-drill-lock";

  /**
   * The time to live of the lock's lease. It must exceed the longest outage that an injected fault
   * causes, because the lease cannot be renewed during an outage.
   */
  private static final Duration TTL = Duration.ofMinutes(2);

  /** Signals that another drill holds the lock. */
  static final class HeldException extends Exception {
    private static final long serialVersionUID = 1;

    private HeldException(String holder) {
      super(
          "another drill is running (%s); if that drill was killed, its lock expires within %d s"
              .formatted(holder, TTL.toSeconds()));
    }
  }

  private final QuorateClient client;
  private final LeaseKeepAlive keepAlive;
  private final AtomicBoolean closed = new AtomicBoolean();

  private DrillLock(QuorateClient client, LeaseKeepAlive keepAlive) {
    this.client = client;
    this.keepAlive = keepAlive;
  }

  static DrillLock acquire(QuorateClient client) throws HeldException {
    var lease = client.leases().grant(TTL);
    var owner = "process %d since %s".formatted(ProcessHandle.current().pid(), Instant.now());
    try {
      var _ = client.kv().put(KEY, owner, PutOptions.defaults().ifAbsent().withLeaseId(lease.id()));
      return new DrillLock(client, client.leases().autoKeepAlive(lease));
    } catch (PreconditionFailedException e) {
      var _ = client.leases().revoke(lease.id());
      throw new HeldException(client.kv().get(KEY).valueString().orElse("it has just finished"));
    }
  }

  /**
   * Releases the lock. If the lease cannot be revoked, the lock is released when the lease expires.
   */
  @Override
  public void close() {
    if (closed.getAndSet(true)) return;
    keepAlive.close();
    try {
      var _ = client.leases().revoke(keepAlive.lease().id());
    } catch (QuorateException e) {
      // Ignore the failure. The lock is released when its lease expires.
    }
  }
}
