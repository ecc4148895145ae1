package io.quorate.chaos.fault;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A Linux control group (cgroup v1) with a memory limit, as a container has. Unlike {@link
 * CgroupLimit}, it contains a process from its start, so that the JVM detects the limit. It is
 * nested in the caller's own group, whose limit therefore still applies.
 */
public final class MemoryCgroup implements AutoCloseable {
  private final Path group;

  public MemoryCgroup(long limitBytes) {
    try {
      group = Files.createTempDirectory(ownGroup(), "quorate-chaos-");
      Files.writeString(group.resolve("memory.limit_in_bytes"), Long.toString(limitBytes));
      Files.writeString(group.resolve("memory.swappiness"), "0");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns why memory cannot be limited, or empty if it can. */
  public static Optional<String> missing() {
    try (var _ = new MemoryCgroup(1L << 30)) {
      return Optional.empty();
    } catch (UncheckedIOException e) {
      return Optional.of("cannot create a cgroup v1 group with a memory limit: " + e.getMessage());
    }
  }

  private static Path ownGroup() throws IOException {
    for (var line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
      var fields = line.split(":", 3);
      if (fields[1].equals("memory")) return Path.of("/sys/fs/cgroup/memory" + fields[2]);
    }
    throw new IOException("this process has no memory controller");
  }

  /** Returns a command prefix that starts a process in this group. */
  public List<String> commandPrefix() {
    return List.of(
        "sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", group.resolve("cgroup.procs").toString());
  }

  /** Returns the anonymous memory of the group's processes in bytes, without the page cache. */
  public long anonymousBytes() throws IOException {
    return read("memory.stat", "rss");
  }

  /** Returns the number of processes that the kernel has killed for exceeding the limit. */
  public long kills() throws IOException {
    return read("memory.oom_control", "oom_kill");
  }

  private long read(String file, String field) throws IOException {
    return Files.readAllLines(group.resolve(file)).stream()
        .filter(line -> line.startsWith(field + " "))
        .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1)))
        .findFirst()
        .orElseThrow();
  }

  /** Deletes the group. Its processes must have exited. */
  @Override
  public void close() {
    try {
      Files.delete(group);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
