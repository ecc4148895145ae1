package io.quorate.chaos.nemesis;

import io.quorate.chaos.fault.FaultInjectionPrivileges;
import java.util.Optional;

/**
 * The means by which a fault is injected, such as signals or packet filters. A test must prepare
 * the mechanisms that it needs before it starts the cluster.
 */
public enum FaultMechanism {
  /**
   * Faults are injected by sending signals to processes, or by modifying the files of stopped
   * nodes.
   */
  PROCESS,
  /** Faults are injected by calling the admin API. */
  ADMIN,
  /** Faults are injected with packet filters between the nodes' network namespaces. */
  NETWORK,
  /** Faults are injected into a separate file system that holds each node's data. */
  DISK,
  /**
   * Faults are injected by limiting, with a cgroup, the rate at which a node writes to its own file
   * system.
   */
  SLOW_DISK,
  /** Faults are injected by limiting a process's CPU time with a cgroup. */
  CPU,
  /** Faults are injected with a preloaded library that skews wall clocks. */
  CLOCK;

  /**
   * Returns the mechanism that represents this mechanism's family, such as {@code DISK} for both
   * kinds of disk faults. Tests never inject two faults of the same family at the same time.
   */
  public FaultMechanism family() {
    return switch (this) {
      case SLOW_DISK -> DISK;
      case CPU -> PROCESS;
      case PROCESS, ADMIN, NETWORK, DISK, CLOCK -> this;
    };
  }

  /** Returns why this mechanism is unavailable on this machine, or empty if it is available. */
  public Optional<String> missing() {
    return switch (this) {
      case PROCESS, ADMIN -> Optional.empty();
      case NETWORK -> FaultInjectionPrivileges.missingForNetworks();
      case DISK -> FaultInjectionPrivileges.missingForDisks();
      case SLOW_DISK -> FaultInjectionPrivileges.missingForSlowDisks();
      case CPU -> FaultInjectionPrivileges.missingForStarvation();
      case CLOCK -> FaultInjectionPrivileges.missingForClocks();
    };
  }
}
