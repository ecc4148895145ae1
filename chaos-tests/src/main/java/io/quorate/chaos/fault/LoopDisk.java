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

  private static final String WRITE_LIMIT_FILE = "blkio.throttle.write_bps_device";

  private final Path image;
  private final Path directory;
  private final DiskFiller filler;

  /** The disk that contains the image and loses power in place of this one, if any. */
  private final Optional<LoopDisk> outer;

  private boolean frozen;
  private Optional<CgroupLimit> throttle = Optional.empty();

  private LoopDisk(Path image, Path directory, Optional<LoopDisk> outer) {
    this.outer = outer;
    this.image = image;
    this.directory = directory;
    this.filler = new DiskFiller(directory);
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
    if (type != FileSystem.BTRFS)
      return create(image, directory, megabytes, type, Optional.empty());
    // Only recent kernels can shut down btrfs, so its device must fail instead.
    var parent = image.resolveSibling(image.getFileName() + ".outer");
    Shell.run("mkdir", parent.toString());
    var outer = Optional.of(mount(image, parent, 2 * megabytes));
    return create(parent.resolve("image"), directory, megabytes, type, outer);
  }

  private static LoopDisk create(
      Path image, Path directory, int megabytes, FileSystem type, Optional<LoopDisk> outer) {
    Shell.script("truncate -s " + megabytes + "M '" + image + "'");
    Shell.script(type.program + " " + type.options + " '" + image + "'");
    var disk = new LoopDisk(image, directory, outer);
    disk.mount();
    // Remove lost+found, because a new node requires an empty data directory.
    Shell.script("rm -df '" + directory.resolve("lost+found") + "'");
    return disk;
  }

  /**
   * Flushes all pending changes of this file system to the disk, as the kernel does periodically.
   */
  public void sync() {
    Shell.script("sync -f '" + directory + "'");
  }

  private void mount() {
    Shell.script("mount -o loop '" + image + "' '" + directory + "'");
  }

  /** Writes until the file system is full. {@link #free} releases the space. */
  public void fill() throws IOException {
    filler.fill();
  }

  public void free() throws IOException {
    filler.free();
  }

  /**
   * Freezes the file system. Every write blocks until the file system is thawed. A process that is
   * blocked in such a write cannot be killed until then.
   */
  public void freeze() {
    Shell.script("fsfreeze -f '" + directory + "'");
    frozen = true;
  }

  public void thaw() {
    if (frozen) {
      Shell.script("fsfreeze -u '" + directory + "'");
      frozen = false;
    }
  }

  /**
   * Limits the rate at which a process can write to this disk. An fsync blocks until the throttled
   * writes complete, and the process cannot be killed in the meantime.
   */
  public void slowDown(long pid, long bytesPerSecond) {
    var group = new CgroupLimit("blkio");
    group.limit(pid, WRITE_LIMIT_FILE, device() + " " + bytesPerSecond);
    throttle = Optional.of(group);
  }

  /** Removes the write throttle. */
  public void speedUp() {
    throttle.ifPresent(this::release);
    throttle = Optional.empty();
  }

  private void release(CgroupLimit limit) {
    try (limit) {
      // Lift the limit (a rate of 0 means unlimited), so that throttled writes can complete.
      limit.set(WRITE_LIMIT_FILE, device() + " 0");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the device number as {@code major:minor}. */
  private String device() {
    return Shell.run("mountpoint", "-d", directory.toString()).strip();
  }

  /** Simulates a power cut: data that was not fsynced is lost, and all later writes fail. */
  public void cutPower() {
    Shell.script("xfs_io -x -c shutdown '" + outer.orElse(this).directory + "'");
  }

  /**
   * Remounts the disk after {@link #cutPower}, with the data that survived. All files on the disk
   * must have been closed.
   */
  public void restorePower() {
    Shell.script("umount '" + directory + "'");
    outer.ifPresent(LoopDisk::restorePower);
    mount();
  }

  @Override
  public void close() {
    speedUp();
    thaw();
    Shell.script("umount '" + directory + "'");
    outer.ifPresent(LoopDisk::close);
  }
}
