package io.quorate.chaos.nemesis;

import io.quorate.chaos.fault.FaultInjectionPrivileges;
import java.util.Optional;

/**
 * The mechanism that injects a fault. The cluster must be set up for the mechanism before it
 * starts.
 */
public enum FaultMechanism {
  /** Process signals, and changes to the files of stopped nodes. */
  PROCESS,
  /** Calls to the admin API. */
  ADMIN,
  /** Packet filters between network namespaces. */
  NETWORK,
  /** A separate file system for each node. */
  DISK,
  /** A separate file system for each node, with a cgroup limit on its write rate. */
  SLOW_DISK,
  /** A cgroup limit on the CPU time of a process. */
  CPU,
  /** A preloaded library that skews wall clocks. */
  CLOCK;

  /**
   * Returns the family of this mechanism. Two faults of the same family are never active at the
   * same time.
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
