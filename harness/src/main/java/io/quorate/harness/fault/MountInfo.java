package io.quorate.harness.fault;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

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
        .map(
            fields ->
                new MountInfo(
                    Path.of(fields[4].replace("\\040", " ")),
                    fields[2],
                    fields[List.of(fields).indexOf("-") + 1]))
        .toList();
  }

  /**
   * Returns the mount that contains {@code path}. If mounts are nested, the innermost one is
   * returned. If several share a mount point, the most recent one is returned, because it hides the
   * others.
   */
  static Optional<MountInfo> of(Path path, List<MountInfo> all) {
    return all.reversed().stream()
        .filter(mount -> path.startsWith(mount.point()))
        .max(Comparator.comparingInt(mount -> mount.point().getNameCount()));
  }
}
