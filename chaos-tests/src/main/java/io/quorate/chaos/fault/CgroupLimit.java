package io.quorate.chaos.fault;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A Linux control group (cgroup v1) that limits one resource for the processes in it. Closing the
 * group removes the limit.
 */
public final class CgroupLimit implements AutoCloseable {
  private static final Path CGROUP_ROOT = Path.of("/sys/fs/cgroup");

  private final Path group;
  private final Path parent;

  /**
   * Creates a cgroup that has no limit yet.
   *
   * @param controller the cgroup controller, {@code blkio} or {@code cpu}
   */
  public CgroupLimit(String controller) {
    this.parent = CGROUP_ROOT.resolve(controller);
    try {
      this.group = Files.createTempDirectory(parent, "quorate-chaos-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns whether this process can create cgroups that have the given control file. */
  static boolean isPossible(String controller, String file) {
    if (!Files.isWritable(CGROUP_ROOT.resolve(controller).resolve("cgroup.procs"))) {
      return false;
    }
    try (var group = new CgroupLimit(controller)) {
      return Files.exists(group.group.resolve(file));
    } catch (UncheckedIOException e) {
      return false;
    }
  }

  /**
   * Writes {@code value} to a control file such as {@code cpu.cfs_quota_us}, and moves a process
   * with all its threads into this cgroup. Deletes the cgroup on failure.
   */
  public void limit(long pid, String file, String value) {
    try {
      set(file, value);
      write(group.resolve("cgroup.procs"), Long.toString(pid));
    } catch (IOException e) {
      close();
      throw new UncheckedIOException(e);
    }
  }

  /** Changes a limit by writing to its control file. */
  void set(String file, String value) throws IOException {
    write(group.resolve(file), value);
  }

  private static void write(Path file, String value) throws IOException {
    Files.writeString(file, value);
  }

  /** Moves the limited processes back to the parent cgroup and deletes this cgroup. */
  @Override
  public void close() {
    try {
      for (var pid : Files.readAllLines(group.resolve("cgroup.procs"))) {
        release(pid);
      }
      Files.delete(group);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void release(String pid) throws IOException {
    try {
      write(parent.resolve("cgroup.procs"), pid);
    } catch (IOException e) {
      if (ProcessHandle.of(Long.parseLong(pid)).filter(ProcessHandle::isAlive).isPresent()) {
        throw e;
      }
    }
  }
}
