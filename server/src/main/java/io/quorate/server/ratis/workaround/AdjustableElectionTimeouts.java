package io.quorate.server.ratis.workaround;

import io.quorate.server.raft.ElectionTimeout;
import java.util.function.Supplier;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * Election timeouts that can change at run time. They determine how long a follower waits before it
 * starts an election, and how long a leader waits for its majority. They do not affect how long a
 * follower considers a leader valid after hearing from it, which leader leases depend on.
 *
 * <p>In Ratis 3.3.1 the timeouts are fixed while a Raft member runs, so on an overloaded machine
 * every leader is deposed by the next election (docs/development/design/membership.md). Tested by
 * {@code AdjustableElectionTimeoutsTest}. This class can be removed when Ratis rereads {@code
 * raft.server.rpc.timeout} for each election.
 */
public final class AdjustableElectionTimeouts implements DivisionProperties {
  /**
   * The timeouts from which the current thread last read the minimum. Ratis reads the minimum, then
   * the maximum, and picks a random timeout between them, so both must belong to the same range.
   */
  private static final ThreadLocal<@Nullable ElectionTimeout> LAST_READ = new ThreadLocal<>();

  private final DivisionProperties configured;
  private final Supplier<ElectionTimeout> current;

  AdjustableElectionTimeouts(DivisionProperties configured, Supplier<ElectionTimeout> current) {
    this.configured = configured;
    this.current = current;
  }

  /**
   * Replaces the fixed election timeouts of a Ratis division (the local Raft member). Call before
   * the member takes part in any election.
   *
   * @param current the source of the timeouts, which must not block
   */
  public static void install(RaftServer.Division division, Supplier<ElectionTimeout> current) {
    PrivateField.DIVISION_PROPERTIES.<DivisionProperties>replace(
        division, configured -> new AdjustableElectionTimeouts(configured, current));
  }

  @Override
  public int minRpcTimeoutMs() {
    ElectionTimeout timeout = current.get();
    LAST_READ.set(timeout);
    return Math.toIntExact(timeout.min().toMillis());
  }

  @Override
  public int maxRpcTimeoutMs() {
    ElectionTimeout timeout = LAST_READ.get();
    LAST_READ.set(null);
    return Math.toIntExact((timeout == null ? current.get() : timeout).max().toMillis());
  }

  @Override
  public TimeDuration minRpcTimeout() {
    return configured.minRpcTimeout();
  }

  @Override
  public TimeDuration maxRpcTimeout() {
    return configured.maxRpcTimeout();
  }

  @Override
  public TimeDuration rpcSleepTime() {
    return configured.rpcSleepTime();
  }

  @Override
  public TimeDuration rpcSlownessTimeout() {
    return configured.rpcSlownessTimeout();
  }
}
