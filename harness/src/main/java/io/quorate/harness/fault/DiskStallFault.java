package io.quorate.harness.fault;

import io.quorate.harness.HarnessException;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a hung disk by freezing the node's file system with {@code fsfreeze}, so that writes
 * and fsync calls block without failing. The node must have a dedicated file system. Reverting the
 * fault unfreezes it.
 */
public final class DiskStallFault implements Fault {
  private static final Set<String> FREEZABLE_TYPES = Set.of("ext3", "ext4", "xfs", "f2fs");

  private final String node;
  private final LocalCluster cluster;
  private final List<Path> outputFiles;
  private @Nullable Path frozen;
  private @Nullable FaultRevertWatchdog watchdog;

  /**
   * Creates a disk stall for a node of a local cluster.
   *
   * @param outputFiles the files that the drill writes during the fault, which must be on another
   *     file system
   */
  public DiskStallFault(String node, LocalCluster cluster, List<Path> outputFiles) {
    this.node = node;
    this.cluster = cluster;
    this.outputFiles = List.copyOf(outputFiles);
  }

  @Override
  public String node() {
    return node;
  }

  /**
   * Returns false, because a leader with a stalled disk may continue to send heartbeats and so
   * remain the leader.
   */
  @Override
  public boolean endsLeadership() {
    return false;
  }

  /**
   * Returns true, because the stall is not instantaneous: the kernel flushes a file system before
   * freezing it.
   */
  @Override
  public boolean isGradual() {
    return true;
  }

  @Override
  public Duration maxDuration() {
    return Duration.ofSeconds(8);
  }

  @Override
  public Optional<String> unsupportedReason() throws IOException {
    if (!Files.exists(Path.of("/proc/self/mountinfo"))) {
      return Optional.of("freezing a file system requires Linux");
    }
    if (!Shell.isRoot()) return Optional.of("freezing a file system requires root");
    if (Shell.tool("fsfreeze").isEmpty()) {
      return Optional.of("fsfreeze was not found; install the util-linux package");
    }
    return unsafeReason(
            node,
            cluster.node(node).data(),
            cluster.nodes().stream().map(LocalNode::data).toList(),
            protectedPaths(),
            MountInfo.all())
        .map(reason -> reason + ". " + setupInstructions());
  }

  // Returns the paths that must stay writable while the node's file system is frozen. They include
  // the cluster directory, which holds cluster.json and the node logs.
  private List<Path> protectedPaths() {
    var others = new ArrayList<>(outputFiles);
    others.add(cluster.directory());
    others.add(Path.of(System.getProperty("java.io.tmpdir")).toAbsolutePath());
    others.add(Path.of(System.getProperty("java.home")));
    return others;
  }

  /**
   * Returns the reason why the file system that contains {@code data} must not be frozen, or empty
   * if freezing that file system is safe.
   */
  static Optional<String> unsafeReason(
      String node, Path data, List<Path> allData, List<Path> others, List<MountInfo> mounts) {
    var mount = MountInfo.of(data, mounts).orElseThrow();
    if (MountInfo.of(Path.of("/"), mounts)
        .map(MountInfo::device)
        .filter(mount.device()::equals)
        .isPresent()) {
      return Optional.of(
          "data directory %s of %s is on the root file system, and freezing it would hang this machine"
              .formatted(data, node));
    }
    for (var other : allData) {
      if (!other.equals(data) && isOnSameFileSystem(mount, other, mounts)) {
        return Optional.of(
            "data directory %s of %s is on the same file system as data directory %s of another node"
                .formatted(data, node, other));
      }
    }
    for (var other : others) {
      if (isOnSameFileSystem(mount, other, mounts)) {
        return Optional.of(
            "data directory %s of %s is on the same file system as %s, which must remain writable"
                .formatted(data, node, other));
      }
    }
    if (!FREEZABLE_TYPES.contains(mount.type())) {
      return Optional.of(
          "data directory %s of %s is on a file system of type %s, which cannot be frozen"
              .formatted(data, node, mount.type()));
    }
    return Optional.empty();
  }

  private static boolean isOnSameFileSystem(MountInfo mount, Path path, List<MountInfo> mounts) {
    return MountInfo.of(path, mounts)
        .map(MountInfo::device)
        .filter(mount.device()::equals)
        .isPresent();
  }

  private String setupInstructions() {
    var commands = new ArrayList<String>();
    commands.add(
        "To recreate the local cluster with a small dedicated file system for each node, run:");
    commands.add("  quorate down --wipe --data " + cluster.directory());
    for (var localNode : cluster.nodes()) {
      var image = cluster.directory() + "/" + localNode.name() + ".img";
      commands.add(
          "  mkdir -p %s && truncate -s 1G %s && mkfs.ext4 -q %s && mount -o loop %s %s"
              .formatted(localNode.data(), image, image, image, localNode.data()));
    }
    commands.add("  quorate up --data " + cluster.directory());
    return String.join("\n", commands);
  }

  @Override
  public void prepare() throws IOException {
    var point = MountInfo.of(cluster.node(node).data(), MountInfo.all()).orElseThrow().point();
    frozen = point;
    watchdog = FaultRevertWatchdog.start(fsfreeze() + " -u '" + point + "'", maxDuration());
  }

  @Override
  public void inject() throws IOException {
    if (frozen == null) throw new IllegalStateException("prepare() has not been called");
    Shell.run("fsfreeze", "-f", frozen.toString());
  }

  @Override
  public void undo() throws IOException {
    try {
      if (frozen != null) Shell.run("fsfreeze", "-u", frozen.toString());
    } catch (HarnessException e) {
      // Ignore "Invalid argument", which fsfreeze reports if the file system is already unfrozen.
      if (!e.getMessage().contains("Invalid argument")) throw e;
    }
    if (watchdog != null) watchdog.release();
  }

  private static String fsfreeze() {
    return Shell.tool("fsfreeze").orElse("fsfreeze");
  }

  /**
   * A mounted file system, as listed in {@code /proc/self/mountinfo}.
   *
   * @param point the mount point
   * @param device the device number as {@code major:minor}; mounts of the same device share a file
   *     system
   * @param type the file system type, such as {@code ext4}
   */
  record MountInfo(Path point, String device, String type) {
    static List<MountInfo> all() throws IOException {
      return parse(Files.readAllLines(Path.of("/proc/self/mountinfo")));
    }

    // Parses the lines of /proc/self/mountinfo, which look like this:
    // 36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw
    static List<MountInfo> parse(List<String> lines) {
      return lines.stream()
          .map(line -> line.split(" ", -1))
          .filter(fields -> fields.length > 6 && List.of(fields).contains("-"))
          .map(fields ->
              new MountInfo(
                  Path.of(fields[4].replace("\\040", " ")),
                  fields[2],
                  fields[List.of(fields).indexOf("-") + 1]))
          .toList();
    }

    /**
     * Returns the mount that contains {@code path}. If mounts are nested, the innermost one is
     * returned. If several share a mount point, the most recent one is returned, because it hides
     * the others.
     */
    static Optional<MountInfo> of(Path path, List<MountInfo> all) {
      return all.reversed().stream()
          .filter(mount -> path.startsWith(mount.point()))
          .max(Comparator.comparingInt(mount -> mount.point().getNameCount()));
    }
  }
}
