package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.GIB;
import static io.quorate.server.config.SettingTypes.KIB;
import static io.quorate.server.config.SettingTypes.MIB;
import static io.quorate.server.config.SettingTypes.bytes;
import static io.quorate.server.config.SettingTypes.duration;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import java.time.Duration;

/** The settings of the Raft log, RocksDB and the disk. */
public final class StorageSettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Long> LOG_SEGMENT_SIZE =
      GROUP.byBudget(
          "raft.log_segment_size",
          MemoryBudget::defaultLogSegment,
          // The size is capped because LogVerifier reads each segment into memory at startup.
          bytes(4 * MIB, 128 * MIB),
          // Keep segments small enough for a young-generation GC to free them. A full GC pauses
          // the node and can trigger an election.
          4 * MIB,
          64 * MIB,
          4 * MIB,
          "The size at which a Raft log segment is closed and a new one is started. Each segment is"
              + " read into memory in full at startup.");

  public static final Setting<Long> LOG_RETENTION_BYTES =
      GROUP.byPreset(
          "raft.log_retention_bytes",
          bytes(8 * MIB, 1024 * GIB),
          512 * MIB,
          512 * MIB,
          32 * MIB,
          "The maximum size of the log retained for offline or lagging nodes, mirrors and the"
              + " archive. A node that is further behind downloads a snapshot, during which the"
              + " log may exceed this limit by the size of the snapshot.");

  public static final Setting<Duration> LOG_RETENTION_TIME =
      GROUP.constant(
          "raft.log_retention_time",
          duration(ofMinutes(1), ofDays(365)),
          ofHours(24),
          "The age after which retained log entries may be purged, even if the log is below"
              + " raft.log_retention_bytes. Entries that a mirror or the archive still needs are"
              + " kept.");

  public static final Setting<Long> MEMTABLE =
      GROUP.byBudget(
          "state.memtable",
          MemoryBudget::defaultMemtable,
          bytes(MIB, GIB),
          64 * MIB,
          64 * MIB,
          16 * MIB,
          "The total size of the RocksDB memtables, which buffer recent writes in native memory."
              + " Set it to at least twice state.flush_bytes to avoid additional flushes.");

  public static final Setting<Long> BLOCK_CACHE =
      GROUP.byBudget(
          "state.block_cache",
          (budget, _) -> MemoryBudget.defaultBlockCache(budget),
          bytes(MIB, 256 * GIB),
          64 * MIB,
          64 * MIB,
          16 * MIB,
          "The size of the RocksDB block cache, in native memory.");

  public static final Setting<Long> RECORD_CACHE =
      GROUP.byBudget(
          "state.record_cache",
          (budget, _) -> MemoryBudget.defaultRecordCache(budget),
          bytes(0, 64 * GIB),
          40 * MIB,
          40 * MIB,
          4 * MIB,
          "The maximum size of the cache of recently read keys, which avoids block lookups. It uses"
              + " native memory, allocated on demand. 0 disables the cache.");

  public static final Setting<Long> HEADER_TABLE =
      GROUP.byBudget(
          "state.header_table",
          (budget, _) -> MemoryBudget.defaultHeaderTable(budget),
          bytes(0, 64 * GIB),
          64 * MIB,
          64 * MIB,
          16 * MIB,
          "The maximum size of the table with the version and hash of every key, which saves a"
              + " write from reading the previous value. It uses native memory, allocated on"
              + " demand. 0 disables the table.");

  public static final Setting<Long> FLUSH_BYTES =
      GROUP.byBudget(
          "state.flush_bytes",
          MemoryBudget::defaultFlushBytes,
          bytes(256 * KIB, 4 * GIB),
          32 * MIB,
          32 * MIB,
          4 * MIB,
          "The size of applied writes that triggers a flush of the state to disk. Log entries can"
              + " be purged only after they are flushed.");

  public static final Setting<Duration> FLUSH_INTERVAL =
      GROUP.constant(
          "state.flush_interval",
          duration(ofMillis(100), ofHours(24)),
          ofSeconds(30),
          "The time after which applied writes are flushed to disk, even if state.flush_bytes has"
              + " not been reached. Writes that would take long to replay after a crash are flushed"
              + " sooner.");

  public static final Setting<Long> BALLAST_BYTES =
      GROUP.constant(
          "disk.ballast_bytes",
          bytes(0, 64 * GIB),
          64 * MIB,
          "The size of the ballast file, which reserves space and is deleted when the disk is full"
              + " so that the node can keep operating.");

  public static final Setting<Long> MIN_FREE_BYTES =
      GROUP.byPreset(
          "disk.min_free_bytes",
          bytes(0, 1024 * 1024 * GIB),
          256 * MIB,
          256 * MIB,
          64 * MIB,
          "The free space below which the disk is considered full. While the disks of a majority of"
              + " voters are full, only writes that free space are accepted.");

  public static final Setting<Duration> STALL_TIMEOUT =
      GROUP.byPreset(
          "disk.stall_timeout",
          duration(ofMillis(100), ofMinutes(5)),
          ofSeconds(1),
          ofSeconds(1),
          ofSeconds(5),
          "How long a small write may take before the disk is considered stalled. A node with a"
              + " stalled disk is not ready, and is replaced as the leader if a majority has"
              + " working disks.");

  private StorageSettings() {}
}
