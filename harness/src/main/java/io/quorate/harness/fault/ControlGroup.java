package io.quorate.harness.fault;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A Linux cgroup (v2) that lets nftables rules match packets by the process that sent them. A
 * socket opened by a process in the cgroup stays associated with the cgroup permanently. The cgroup
 * sets no resource limits.
 */
final class ControlGroup {
  /** The directory against which {@code nft} resolves cgroup paths. */
  private static final Path NFT_CGROUP_ROOT = Path.of("/sys/fs/cgroup");

  private final Path directory;
  private final Map<Long, Path> members = new LinkedHashMap<>();

  private ControlGroup(Path directory) {
    this.directory = directory;
  }

  /**
   * Returns the cgroup v2 mount point, or empty if there is none under {@code /sys/fs/cgroup},
   * where {@code nft} looks for it.
   */
  static Optional<Path> root() throws IOException {
    return root(Files.readAllLines(Path.of("/proc/self/mountinfo")));
  }

  static Optional<Path> root(List<String> mountInfo) {
    return mountInfo.stream()
        .map(line -> line.split(" ", -1))
        .filter(fields -> List.of(fields).contains("cgroup2"))
        .map(fields -> Path.of(fields[4]))
        .filter(mount -> mount.startsWith(NFT_CGROUP_ROOT))
        .findFirst();
  }

  /**
   * Creates a cgroup directly under the root cgroup, so that the nftables expression {@code socket
   * cgroupv2 level 1} can match it.
   */
  static ControlGroup create(Path root, String name) throws IOException {
    return new ControlGroup(Files.createDirectories(root.resolve(name)));
  }

  /** Returns the path of this cgroup as written in an nftables rule. */
  String name() {
    return NFT_CGROUP_ROOT.relativize(directory).toString();
  }

  /** Moves a process and all its threads into this cgroup, and remembers its original cgroup. */
  void add(Path root, long pid) throws IOException {
    members.put(pid, root.resolve(currentCgroup(pid)).resolve("cgroup.procs"));
    move(pid, directory.resolve("cgroup.procs"));
  }

  private static String currentCgroup(long pid) throws IOException {
    return Files.readAllLines(Path.of("/proc", Long.toString(pid), "cgroup")).stream()
        .filter(line -> line.startsWith("0::/"))
        .map(line -> line.substring("0::/".length()))
        .findFirst()
        .orElse("");
  }

  private static void move(long pid, Path procs) throws IOException {
    Files.writeString(procs, Long.toString(pid));
  }

  /** Moves all processes back to their original cgroups and deletes this cgroup. */
  void delete() throws IOException {
    for (var member : members.entrySet()) {
      if (Files.exists(Path.of("/proc", member.getKey().toString()))) {
        move(member.getKey(), member.getValue());
      }
    }
    members.clear();
    Files.deleteIfExists(directory);
  }

  /** Returns shell commands that have the same effect as {@link #delete}. */
  String deleteCommands() {
    var commands = new StringBuilder();
    members.forEach((pid, procs) -> commands.append("echo " + pid + " >" + procs + "; "));
    return commands.append("rmdir " + directory).toString();
  }
}
