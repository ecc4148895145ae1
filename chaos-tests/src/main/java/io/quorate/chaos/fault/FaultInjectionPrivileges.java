package io.quorate.chaos.fault;

import io.quorate.harness.os.Shell;
import java.util.Optional;

/** Detects which kinds of fault injection the privileges and tools on this machine allow. */
public final class FaultInjectionPrivileges {
  private FaultInjectionPrivileges() {}

  /** Returns why network namespaces cannot be created, or empty if they can. */
  public static Optional<String> missingForNetworks() {
    if (!inLab()) {
      return Optional.of(
          "the JVM is not running in its own Linux namespaces; start it with lab/bin/java");
    }
    return missingTool("ip").or(() -> missingTool("nft"));
  }

  /** Returns why file systems cannot be mounted, or empty if they can. */
  public static Optional<String> missingForMounts() {
    if (!inLab()) {
      return Optional.of(
          "the JVM is not running in its own Linux namespaces; start it with lab/bin/java");
    }
    return Shell.isRoot() ? Optional.empty() : Optional.of("not running as root");
  }

  /** Returns why loop disks cannot be created, frozen and shut down, or empty if they can. */
  public static Optional<String> missingForDisks() {
    return missingForMounts()
        .or(() -> missingTool("mkfs.ext4"))
        .or(() -> missingTool("fsfreeze"))
        .or(() -> missingTool("xfs_io"));
  }

  /** Returns why disks with this file system cannot be created, or empty if they can. */
  public static Optional<String> missingForDisks(LoopDisk.FileSystem type) {
    return missingForDisks().or(() -> missingTool(type.program));
  }

  /** Returns why directories cannot be made immutable, or empty if they can. */
  public static Optional<String> missingForUnwritableDirectories() {
    return UnwritableDirectory.isPossible()
        ? Optional.empty()
        : Optional.of("chattr +i is not supported on this machine");
  }

  /** Returns why disks cannot be throttled, or empty if they can. */
  public static Optional<String> missingForSlowDisks() {
    return missingForDisks()
        .or(() -> missingController("blkio", "blkio.throttle.write_bps_device"));
  }

  /** Returns why the CPU time of a process cannot be limited, or empty if it can. */
  public static Optional<String> missingForStarvation() {
    return missingController("cpu", "cpu.cfs_quota_us");
  }

  private static Optional<String> missingController(String name, String file) {
    return CgroupLimit.isPossible(name, file)
        ? Optional.empty()
        : Optional.of("cannot create a cgroup v1 group with " + file);
  }

  /** Returns why wall clocks cannot be skewed, or empty if they can. */
  public static Optional<String> missingForClocks() {
    return missingTool("gcc");
  }

  private static boolean inLab() {
    return Boolean.getBoolean("lab.available");
  }

  private static Optional<String> missingTool(String tool) {
    return Shell.tool(tool).isPresent()
        ? Optional.empty()
        : Optional.of(tool + " is not installed");
  }
}
