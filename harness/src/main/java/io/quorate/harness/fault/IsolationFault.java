package io.quorate.harness.fault;

import io.quorate.client.Admin;
import java.time.Duration;
import java.util.Optional;

/**
 * Makes the leader ignore its peers, through the administrative API. The fault needs no undo,
 * because the node resumes automatically.
 */
public final class IsolationFault implements Fault {
  private final String node;
  private final boolean hasPrimary;
  private final Admin admin;
  private long endNanos;

  public IsolationFault(String leader, boolean hasPrimary, Admin admin) {
    this.node = leader;
    this.hasPrimary = hasPrimary;
    this.admin = admin;
  }

  @Override
  public String node() {
    return node;
  }

  @Override
  public Optional<String> unsupportedReason() {
    return hasPrimary
        ? Optional.of("this cluster has an appointed primary; use `promote` instead")
        : Optional.empty();
  }

  @Override
  public void inject() {
    var isolation = admin.withTimeout(ADMIN_TIMEOUT).isolateLeader();
    endNanos = System.nanoTime() + isolation.duration().toNanos();
  }

  @Override
  public Duration linger() {
    return Duration.ofNanos(Math.max(0, endNanos - System.nanoTime()));
  }
}
