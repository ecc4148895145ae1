package io.quorate.server.mirror;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.server.api.StartupException;
import io.quorate.server.config.HeapShare;
import io.quorate.server.raft.RetainedLog;
import io.quorate.server.shipping.LogReplayer;
import io.quorate.server.shipping.ShippingException;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recent log entries of a mirror. The mirror replays them after a crash, and ships them to the
 * mirrors that follow it.
 *
 * <pre>
 * segment = "QMLG" | format:u32 | record*      named FIRST_INDEX.log
 * record  = length:u32 | crc32c:u32 | LogBatch
 * </pre>
 *
 * <p>The log is not fsynced, because the mirror can fetch lost entries again. It ends at the first
 * record that is torn or damaged. One thread writes to the log, and any thread may read from it.
 */
final class MirrorLog implements RetainedLog, AutoCloseable {
  static final int FORMAT = 1;

  private static final Logger LOG = LoggerFactory.getLogger(MirrorLog.class);
  private static final int MAGIC = 0x514d4c47;
  private static final int HEADER_BYTES = 8;
  private static final int BLOCK_BYTES = 256 << 10;
  private static final long MAX_SEGMENT_BYTES = 32 << 20;
  private static final long CACHE_BYTES = HeapShare.MIRROR_LOG.bytes();

  /** Consecutive records of one segment, which are indexed, read and cached together. */
  private static final class Block {
    final Path file;
    final long offset;
    int bytes;

    Block(Path file, long offset) {
      this.file = file;
      this.offset = offset;
    }
  }

  /** Receives the batches of the log in order. */
  interface BatchConsumer {
    void accept(LogBatch batch) throws ShippingException;
  }

  private final Path directory;
  private final long maxBytes;
  private final Cache<Block, List<ShippedEntry>> cache =
      CacheBuilder.newBuilder()
          .concurrencyLevel(1)
          .maximumWeight(CACHE_BYTES)
          .weigher((Block block, List<ShippedEntry> _) -> block.bytes)
          .build();

  /** The blocks by their first index. */
  @GuardedBy("this")
  private final TreeMap<Long, Block> blocks = new TreeMap<>();

  /** The entries of the last block, which is still growing. */
  @GuardedBy("this")
  private List<ShippedEntry> tail = new ArrayList<>();

  private volatile TermIndex last = TermIndex.NONE;
  private volatile long bytes;
  private @Nullable FileChannel segment;

  MirrorLog(Path directory, long maxBytes) {
    this.directory = directory;
    this.maxBytes = maxBytes;
  }

  /**
   * Indexes the files, and truncates the log at the first damaged record. Empties the log unless it
   * includes or directly follows the state's position.
   *
   * @throws StartupException if a segment was written by a newer version
   */
  void open(TermIndex applied) throws IOException {
    Files.createDirectories(directory);
    boolean continuesState = false;
    boolean intact = true;
    for (Path file : files()) {
      ByteBuffer content = ByteBuffer.wrap(intact ? Files.readAllBytes(file) : new byte[0]);
      int end = 0;
      if (hasHeader(file, content)) {
        for (LogBatch batch; (batch = nextRecord(content)) != null && follows(batch); ) {
          int start = Math.max(end, HEADER_BYTES);
          end = content.position();
          index(batch, file, start, end - start);
          continuesState |= includes(batch, applied);
        }
      }
      if (end < content.limit()) {
        LOG.warn(
            "{} is torn or damaged at byte {}; the entries from there on are discarded", file, end);
        intact = false;
      }
      if (end == 0) {
        Files.delete(file);
      } else if (!intact) {
        DurableFiles.truncate(file, end);
      }
    }
    if (!continuesState) {
      clear();
    }
  }

  private static boolean hasHeader(Path file, ByteBuffer content) {
    if (content.remaining() < HEADER_BYTES || content.getInt() != MAGIC) {
      return false;
    }
    int format = content.getInt();
    if (format > FORMAT) {
      throw MirrorRecord.newerFormat(file, format, FORMAT);
    }
    return true;
  }

  private boolean follows(LogBatch batch) {
    return last.equals(TermIndex.NONE) || last.equals(LogReplayer.previous(batch));
  }

  private static boolean includes(LogBatch batch, TermIndex position) {
    return position.index() >= batch.getPreviousIndex()
        && position.index() <= LogReplayer.last(batch).index()
        && LogReplayer.positionAt(batch, position.index()).equals(position);
  }

  /** Reads one record, or returns null if the buffer does not continue with an intact one. */
  private static @Nullable LogBatch nextRecord(ByteBuffer content) throws IOException {
    if (content.remaining() < HEADER_BYTES) {
      return null;
    }
    int length = content.getInt();
    int checksum = content.getInt();
    if (length <= 0 || length > content.remaining()) {
      return null;
    }
    ByteBuffer data = content.slice(content.position(), length);
    content.position(content.position() + length);
    return checksum == checksum(data.duplicate()) ? LogBatch.parseFrom(data) : null;
  }

  private static int checksum(ByteBuffer data) {
    var crc = new CRC32C();
    crc.update(data);
    return (int) crc.getValue();
  }

  /** Passes the batches that have entries after an index to the consumer. */
  void replay(long afterIndex, BatchConsumer consumer) throws IOException, ShippingException {
    List<Block> remaining;
    synchronized (this) {
      Long first = blocks.floorKey(afterIndex + 1);
      remaining = first == null ? List.of() : List.copyOf(blocks.tailMap(first).values());
    }
    for (Block block : remaining) {
      for (LogBatch batch : read(block)) {
        if (LogReplayer.last(batch).index() > afterIndex) {
          consumer.accept(batch);
        }
      }
    }
  }

  /** Appends a batch. If it does not follow the last entry, the log starts over with it. */
  void append(LogBatch batch) throws IOException {
    if (batch.getEntriesCount() == 0) {
      return;
    }
    if (!follows(batch)) {
      clear();
    }
    FileChannel channel = segment;
    Path file;
    if (channel == null || channel.position() >= Math.min(maxBytes / 8, MAX_SEGMENT_BYTES)) {
      close();
      file =
          directory.resolve(String.format(Locale.ROOT, "%020d.log", batch.getPreviousIndex() + 1));
      channel =
          FileChannel.open(
              file,
              StandardOpenOption.CREATE,
              StandardOpenOption.TRUNCATE_EXISTING,
              StandardOpenOption.WRITE);
      segment = channel;
    } else {
      file = lastFile();
    }
    byte[] data = batch.toByteArray();
    ByteBuffer record = ByteBuffer.allocate(2 * HEADER_BYTES + data.length);
    long position = channel.position();
    if (position == 0) {
      record.putInt(MAGIC).putInt(FORMAT);
    }
    record.putInt(data.length).putInt(checksum(ByteBuffer.wrap(data))).put(data).flip();
    try {
      DurableFiles.writeFully(channel, record);
    } catch (IOException e) {
      close(); // The segment may now end with a torn record, so nothing more can be added to it.
      throw e;
    }
    index(batch, file, Math.max(position, HEADER_BYTES), HEADER_BYTES + data.length);
    purge(maxBytes, Long.MAX_VALUE);
  }

  private synchronized Path lastFile() {
    return blocks.lastEntry().getValue().file;
  }

  private synchronized void index(LogBatch batch, Path file, long offset, int length) {
    Block block = blocks.isEmpty() ? null : blocks.lastEntry().getValue();
    if (block == null || !block.file.equals(file) || block.bytes >= BLOCK_BYTES) {
      if (block != null) {
        cache.put(block, tail);
      }
      block = new Block(file, offset);
      blocks.put(batch.getPreviousIndex() + 1, block);
      tail = new ArrayList<>();
    }
    block.bytes += length;
    tail.addAll(batch.getEntriesList());
    last = LogReplayer.last(batch);
    bytes = bytes + length;
  }

  /**
   * Deletes the oldest segments until the log has at most {@code limitBytes}, but keeps the last
   * segment and the entries after {@code upToIndex}.
   */
  synchronized void purge(long limitBytes, long upToIndex) throws IOException {
    while (bytes > limitBytes) {
      Path oldest = blocks.firstEntry().getValue().file;
      Long next =
          blocks.entrySet().stream()
              .filter(entry -> !entry.getValue().file.equals(oldest))
              .map(Map.Entry::getKey)
              .findFirst()
              .orElse(null);
      if (next == null || next - 1 > upToIndex) {
        return;
      }
      Map<Long, Block> purged = blocks.headMap(next);
      bytes = bytes - purged.values().stream().mapToLong(block -> block.bytes).sum();
      purged.clear();
      Files.deleteIfExists(oldest);
    }
  }

  /** Deletes all entries. */
  void clear() throws IOException {
    synchronized (this) {
      blocks.clear();
      tail = new ArrayList<>();
      last = TermIndex.NONE;
      bytes = 0;
    }
    cache.invalidateAll();
    close();
    for (Path file : files()) {
      Files.delete(file);
    }
    DurableFiles.sync(directory);
  }

  @Override
  public Optional<ShippedEntry> entry(long index) {
    Map.Entry<Long, Block> found;
    synchronized (this) {
      found = blocks.floorEntry(index);
      if (found == null || index > last.index()) {
        return Optional.empty();
      }
      if (found.getKey().equals(blocks.lastKey())) {
        return Optional.of(tail.get(Math.toIntExact(index - found.getKey())));
      }
    }
    Block block = found.getValue();
    try {
      List<ShippedEntry> entries =
          cache.get(
              block,
              () -> read(block).stream().flatMap(it -> it.getEntriesList().stream()).toList());
      return Optional.of(entries.get(Math.toIntExact(index - found.getKey())));
    } catch (ExecutionException e) {
      // Report the entry as purged, so that the reader continues elsewhere or with a full sync.
      if (!(e.getCause() instanceof NoSuchFileException)) {
        LOG.warn("cannot read log entry {}: {}", index, String.valueOf(e.getCause()));
      }
      return Optional.empty();
    }
  }

  private static List<LogBatch> read(Block block) throws IOException {
    ByteBuffer content;
    try (InputStream in = Files.newInputStream(block.file)) {
      in.skipNBytes(block.offset);
      content = ByteBuffer.wrap(in.readNBytes(block.bytes));
    }
    var batches = new ArrayList<LogBatch>();
    while (content.position() < block.bytes) {
      long offset = block.offset + content.position();
      LogBatch batch = nextRecord(content);
      if (batch == null) {
        throw new IOException(block.file + " is damaged at byte " + offset);
      }
      batches.add(batch);
    }
    return batches;
  }

  /** Returns the index of the first entry, or empty if the log has no entries. */
  synchronized OptionalLong firstIndex() {
    return blocks.isEmpty() ? OptionalLong.empty() : OptionalLong.of(blocks.firstKey());
  }

  long bytes() {
    return bytes;
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
  }

  /** Closes the current segment. The next append starts a new one. */
  @Override
  public void close() throws IOException {
    try (var _ = segment) {
      segment = null;
    }
  }
}
