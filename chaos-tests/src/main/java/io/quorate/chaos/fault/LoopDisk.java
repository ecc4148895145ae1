package io.quorate.chaos.fault;

import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A file system on a loop device, mounted on one directory. It can be filled, frozen and throttled,
 * and it can lose power, which discards everything that was not fsynced.
 */
public final class LoopDisk implements AutoCloseable {

  private static final String BOUND = "blkio.throttle.write_bps_device";

  private final Path image;
  private final Path folder;
  private final DiskFiller filler;
  private boolean frozen;
  private Optional<ResourceLimit> throttle = Optional.empty();

  private LoopDisk(Path image, Path folder) {
    this.image = image;
    this.folder = folder;
    this.filler = new DiskFiller(folder);
  }

  /** The file systems that a disk can be formatted with. */
  public enum FileSystem {
    EXT4("mkfs.ext4", "-q -F -m 0"),
    XFS("mkfs.xfs", "-q -f"),
    BTRFS("mkfs.btrfs", "-q -f");

    final String program;
    private final String options;

    FileSystem(String program, String options) {
      this.program = program;
      this.options = options;
    }
  }

  /** Creates an ext4 file system in the file {@code image} and mounts it on {@code directory}. */
  public static LoopDisk mount(Path image, Path directory, int megabytes) {
    return mount(image, directory, megabytes, FileSystem.EXT4);
  }

  /** Creates a file system in the file {@code image} and mounts it. XFS needs at least 300 MiB. */
  public static LoopDisk mount(Path image, Path directory, int megabytes, FileSystem type) {
    Shell.script("truncate -s " + megabytes + "M '" + image + "'");
    Shell.script(type.program + " " + type.options + " '" + image + "'");
    var disk = new LoopDisk(image, directory);
    disk.mount();
    // The server requires an empty data directory.
    Shell.script("rm -df '" + directory.resolve("lost+found") + "'");
    return disk;
  }

  /** Commits everything to the disk, as the file system does periodically. */
  public void sync() {
    Shell.script("sync -f '" + folder + "'");
  }

  private void mount() {
    Shell.script("mount -o loop '" + image + "' '" + folder + "'");
  }

  /** Writes until nothing more fits; {@link #free} gives it back. */
  public void fill() throws IOException {
    filler.fill();
  }

  public void free() throws IOException {
    filler.free();
  }

  /** From now on every write waits; so does whoever asks for the end of the writer. */
  public void freeze() {
    Shell.script("fsfreeze -f '" + folder + "'");
    frozen = true;
  }

  public void thaw() {
    if (frozen) {
      Shell.script("fsfreeze -u '" + folder + "'");
      frozen = false;
    }
  }

  /**
   * From now on what a process writes here gets to the disk at so many bytes a second at most; an
   * fsync waits for it, and so does whoever asks for the end of the process.
   */
  public void slowDown(long pid, long bytesPerSecond) {
    var group = new ResourceLimit("blkio");
    group.bound(pid, BOUND, device() + " " + bytesPerSecond);
    throttle = Optional.of(group);
  }

  /** As fast as it was. */
  public void speedUp() {
    throttle.ifPresent(this::release);
    throttle = Optional.empty();
  }

  private void release(ResourceLimit slow) {
    try (slow) {
      slow.set(BOUND, device() + " 0"); // lets go what waits
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** As {@code major:minor}. */
  private String device() {
    return Shell.run("mountpoint", "-d", folder.toString()).strip();
  }

  /** What was not fsynced is gone, and every later write fails. */
  public void cutPower() {
    Shell.script("xfs_io -x -c shutdown '" + folder + "'");
  }

  /** After {@link #cutPower}: the disk as it is found; nobody may have a file of it open. */
  public void restorePower() {
    Shell.script("umount '" + folder + "'");
    mount();
  }

  @Override
  public void close() {
    speedUp();
    thaw();
    Shell.script("umount '" + folder + "'");
  }
}
