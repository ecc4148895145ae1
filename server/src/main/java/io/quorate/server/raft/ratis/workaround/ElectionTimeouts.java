package io.quorate.server.raft.ratis.workaround;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;

/**
 * Election time-outs that can be stretched: how long a follower waits before it stands for
 * election, and a leader for its majority. How long a follower believes in a leader that it has
 * heard, which leases rely on, stays as it is.
 *
 * <p>In Ratis 3.3.0 they are fixed for the life of a division, and on a machine that is too busy no
 * leader lasts (design 022). No issue is known. Held by {@code ElectionTimeoutsTest}. Can go when
 * Ratis reads {@code raft.server.rpc.timeout} anew for each election.
 */
public final class ElectionTimeouts implements DivisionProperties {
  private final DivisionProperties configured;
  private volatile int stretch = 1;

  /**
   * By which factor this thread was last told the minimum. Ratis draws a time-out between that and
   * the maximum, which it asks for next: they must not cross when the factor shrinks in between.
   */
  private final ThreadLocal<Integer> told = ThreadLocal.withInitial(() -> 1);

  ElectionTimeouts(DivisionProperties configured) {
    this.configured = configured;
  }

  /** For a division that has not begun to take part in elections. */
  public static void install(RaftServer.Division division) {
    PrivateField.<DivisionProperties>replace(
        division, division.getClass(), "divisionProperties", ElectionTimeouts::new);
  }

  /** They are so many times as long from the next one on; at least 1. */
  public static void stretch(RaftServer.Division division, int times) {
    ((ElectionTimeouts) division.properties()).stretch(times);
  }

  void stretch(int times) {
    stretch = times;
  }

  @Override
  public int minRpcTimeoutMs() {
    int times = stretch;
    told.set(times);
    return minRpcTimeout().toIntExact(TimeUnit.MILLISECONDS) * times;
  }

  @Override
  public int maxRpcTimeoutMs() {
    int times = Math.max(told.get(), stretch);
    told.remove();
    return maxRpcTimeout().toIntExact(TimeUnit.MILLISECONDS) * times;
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
