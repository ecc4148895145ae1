package io.quorate.server.storage.disk;

/** Disk measurements for tests. */
public final class TestDisks {
  public static final DiskUsage EMPTY = new DiskUsage(1L << 40, 1L << 40, 256 << 20, false);
  public static final DiskUsage FULL = new DiskUsage(0, 1L << 40, 256 << 20, true);

  private TestDisks() {}
}
