package io.quorate.server.ratis.workaround;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;

/**
 * Election timeouts that can be scaled at run time. Scaling affects how long a follower waits
 * before it starts an election, and how long a leader waits for its majority. It does not affect
 * how long a follower considers a leader valid after hearing from it, which leader leases depend
 * on.
 *
 * <p>In Ratis 3.3.0 the timeouts are fixed while a Raft member runs, so on an overloaded machine
 * every leader is deposed by the next election (docs/design/membership.md). Tested by {@code
 * AdjustableElectionTimeoutsTest}. This class can be removed when Ratis rereads {@code
 * raft.server.rpc.timeout} for each election.
 */
public final class AdjustableElectionTimeouts implements DivisionProperties {
  private final DivisionProperties configured;
  private volatile int multiplier = 1;

  /**
   * The multiplier that the current thread last used for the minimum timeout. Ratis reads the
   * minimum, then the maximum, and picks a random timeout between them, so the maximum must not
   * fall below the minimum if the multiplier shrinks between the two reads.
   */
  private final ThreadLocal<Integer> multiplierOfLastMin = ThreadLocal.withInitial(() -> 1);

  AdjustableElectionTimeouts(DivisionProperties configured) {
    this.configured = configured;
  }

  /**
   * Replaces the fixed election timeouts of a Ratis division (the local Raft member) with
   * adjustable ones. Call before the member takes part in any election.
   */
  public static void install(RaftServer.Division division) {
    PrivateField.DIVISION_PROPERTIES.<DivisionProperties>replace(
        division, AdjustableElectionTimeouts::new);
  }

  /**
   * Sets the multiplier for the local Raft member's election timeouts, starting with the next
   * timeout. The multiplier must be at least 1.
   */
  public static void setMultiplier(RaftServer.Division division, int factor) {
    ((AdjustableElectionTimeouts) division.properties()).setMultiplier(factor);
  }

  void setMultiplier(int factor) {
    multiplier = factor;
  }

  @Override
  public int minRpcTimeoutMs() {
    int factor = multiplier;
    multiplierOfLastMin.set(factor);
    return minRpcTimeout().toIntExact(TimeUnit.MILLISECONDS) * factor;
  }

  @Override
  public int maxRpcTimeoutMs() {
    int factor = Math.max(multiplierOfLastMin.get(), multiplier);
    multiplierOfLastMin.remove();
    return maxRpcTimeout().toIntExact(TimeUnit.MILLISECONDS) * factor;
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
