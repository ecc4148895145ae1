package io.quorate.server.backup.restore;

import io.quorate.command.Entry;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.TermIndex;
import io.quorate.command.UnknownEntryVersionException;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.repository.ArchiveChain;
import io.quorate.server.backup.repository.ReadAhead;
import io.quorate.server.backup.repository.SegmentInfo;
import io.quorate.server.shipping.LogReplayer;
import io.quorate.server.shipping.ShippingException;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DiskSpace;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import io.quorate.store.StorageException;
import io.quorate.store.StorageFullException;
import io.quorate.store.StoreOptions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Replays the archived entries of a plan on a copy of its base backup. Other threads download,
 * decrypt and decode ahead, so that the calling thread only applies entries. Not thread-safe.
 */
final class ArchiveReplay implements Closeable {
  private static final long MIB = 1 << 20;

  /** A replay serves no reads, so it needs no record cache. */
  private static final StoreOptions OPTIONS =
      new StoreOptions(32 * MIB, 64 * MIB, 32 * MIB, 0, 32 * MIB, 64 * MIB, 512, 2);

  /** Most segments are small, so the latency of a bucket is hidden by many parallel requests. */
  private static final int DOWNLOADS = 16;

  private static final long DOWNLOAD_BYTES = 16 * MIB;

  /** Decoded entries can be many times larger than stored ones, so few are decoded ahead. */
  private static final long DECODE_BYTES = 256 << 10;

  /** Only a flush deletes the files of the change log that have passed its retention limit. */
  private static final long FLUSH_BYTES = 512 * MIB;

  /** Applies one entry to the engine. An implementation may also inspect the entry's effects. */
  interface Applier {
    Applier PLAIN =
        (engine, position, entry) -> {
          var _ = engine.apply(position.term(), position.index(), entry);
        };

    void apply(Engine engine, TermIndex position, Entry entry);
  }

  private final BackupStore store;
  private final RestorePlan plan;
  private final Path work;
  private final Engine engine;

  /** The wall-clock time of the last applied entry that has one, or 0. */
  private long wallMs;

  private ArchiveReplay(BackupStore store, RestorePlan plan, Path work) {
    this.store = store;
    this.plan = plan;
    this.work = work;
    this.engine = Engine.open(work, OPTIONS);
  }

  /**
   * Turns a copy of the plan's backup into a copy of the plan's target state. If this fails, the
   * directory must be discarded.
   *
   * @param reserveBytes the number of bytes that must remain free on the disk
   * @return the digest of the target state
   * @throws RequestException DATA_CORRUPT or REFUSED, with the last point that can be restored
   */
  static String advance(
      BackupStore store, RestorePlan plan, Path directory, long reserveBytes, Applier applier)
      throws IOException {
    Path work = directory.resolveSibling(directory.getFileName() + ".replay");
    DurableFiles.deleteTree(work);
    try {
      new StateDirectory(work).install(Checkpoint.read(directory));
      DurableFiles.deleteTree(directory);
      try (var replay = new ArchiveReplay(store, plan, work)) {
        replay.run(reserveBytes, applier);
        var _ = replay.engine.checkpoint(directory);
        return replay.engine.digest().root();
      }
    } catch (CorruptStateException e) {
      throw RequestException.corrupt(String.valueOf(e.getMessage()));
    } catch (StorageFullException e) {
      throw new IOException("not enough disk space to replay the archive in " + work, e);
    } catch (StorageException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      DurableFiles.deleteTree(work);
    }
  }

  /** Starts downloading segments in the background. */
  static ReadAhead<SegmentInfo, LogBatch> download(BackupStore store, List<SegmentInfo> segments) {
    var archive = store.archive();
    return new ReadAhead<>(
        segments,
        SegmentInfo::sizeBytes,
        segment -> archive.read(segment).getBatch(),
        DOWNLOADS,
        DOWNLOAD_BYTES);
  }

  private void run(long reserveBytes, Applier applier) throws IOException {
    List<ArchiveChain.Link> links = plan.segments();
    List<SegmentInfo> segments = links.stream().map(ArchiveChain.Link::segment).toList();
    long total = segments.stream().mapToLong(SegmentInfo::sizeBytes).sum();
    long done = 0;
    String verified = describePosition();
    try (var downloads = download(store, segments)) {
      for (ArchiveChain.Link link : links) {
        store.progress().onProgress("replaying", done, total);
        if (DiskSpace.usable(work) < reserveBytes + link.segment().sizeBytes()) {
          throw new IOException(
              "not enough disk space to replay the archive in %s: %d bytes are available at index %d, and %d must remain free"
                  .formatted(work, DiskSpace.usable(work), engine.applied().index(), reserveBytes));
        }
        String name = link.segment().name();
        try {
          LogBatch batch = downloads.next();
          apply(batch, link.lastIndex(), applier);
          verified = batch.getDigest().isEmpty() ? verified : describePosition();
        } catch (RequestException e) {
          throw withLastPoint(e, describePosition());
        } catch (UnknownEntryVersionException e) {
          throw withLastPoint(
              RequestException.refused(
                  "archive segment %s has an entry of version %d, but this version supports only entries up to version %d; use a newer version of Quorate"
                      .formatted(name, e.found(), e.supported())),
              describePosition());
        } catch (ShippingException | InvalidCommandException e) {
          throw withLastPoint(
              RequestException.corrupt(
                  "archive segment %s cannot be replayed on backup %s: %s"
                      .formatted(name, plan.backup().id(), e.getMessage())),
              verified);
        }
        if (engine.unflushedBytes() > FLUSH_BYTES) {
          var _ = engine.flush();
        }
        long spareBytes = (DiskSpace.usable(work) - reserveBytes) / 2;
        if (engine.compactions().limit(spareBytes, false)) {
          engine.compactions().reclaim(() -> spareBytes, false);
        }
        done += link.segment().sizeBytes();
      }
    }
  }

  private void apply(LogBatch batch, long lastIndex, Applier applier)
      throws IOException, ShippingException {
    List<List<ShippedEntry>> chunks =
        chunks(
            batch
                .getEntriesList()
                .subList(
                    Math.toIntExact(engine.applied().index() - batch.getPreviousIndex()),
                    Math.toIntExact(lastIndex - batch.getPreviousIndex())));
    // Handing a small segment to another thread would take longer than decoding it.
    if (chunks.size() == 1) {
      apply(batch, decode(chunks.getFirst()), applier);
      return;
    }
    try (var decoded = new ReadAhead<>(chunks, _ -> 0, ArchiveReplay::decode, 2, 0)) {
      for (int i = 0; i < chunks.size(); i++) {
        apply(batch, decoded.next(), applier);
      }
    }
  }

  /** Applies the next entries of a batch, and compares the digests if they are its last ones. */
  private void apply(LogBatch batch, List<Supplier<Optional<Entry>>> entries, Applier applier)
      throws ShippingException {
    Iterator<Supplier<Optional<Entry>>> remaining = entries.iterator();
    LogReplayer.replay(
        engine,
        batch,
        engine.applied().index() + entries.size(),
        (position, _) -> {
          Optional<Entry> entry = remaining.next().get();
          if (entry.isPresent()) {
            applier.apply(engine, position, entry.get());
            wallMs = entry.get().wallMs();
          } else {
            engine.advance(position.term(), position.index());
          }
        });
  }

  private static List<List<ShippedEntry>> chunks(List<ShippedEntry> entries) {
    List<List<ShippedEntry>> chunks = new ArrayList<>();
    int from = 0;
    long bytes = 0;
    for (int i = 0; i < entries.size(); i++) {
      bytes += entries.get(i).getData().size();
      if (bytes >= DECODE_BYTES || i == entries.size() - 1) {
        chunks.add(entries.subList(from, i + 1));
        from = i + 1;
        bytes = 0;
      }
    }
    return chunks;
  }

  /** Decodes entries. A failure is deferred, so that the entries before it are still applied. */
  private static List<Supplier<Optional<Entry>>> decode(List<ShippedEntry> entries) {
    List<Supplier<Optional<Entry>>> decoded = new ArrayList<>();
    for (ShippedEntry shipped : entries) {
      try {
        Optional<Entry> entry = LogReplayer.decode(shipped);
        decoded.add(() -> entry);
      } catch (UnknownEntryVersionException | InvalidCommandException e) {
        decoded.add(() -> {
          throw e;
        });
      }
    }
    return decoded;
  }

  private String describePosition() {
    return RestorableRange.describe(engine.applied().index(), wallMs);
  }

  /** Adds the last point that can be restored to the error about a segment. */
  static RequestException withLastPoint(RequestException cause, String point) {
    String message = cause.error().getMessage() + ". The last restorable point before it is ";
    return new RequestException(cause.error().toBuilder().setMessage(message + point).build());
  }

  @Override
  public void close() {
    engine.close();
  }
}
