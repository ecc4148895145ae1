package io.quorate.server.backup.archive;

import com.google.common.collect.Comparators;
import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupCatalog;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.backup.repository.ArchiveStore;
import io.quorate.server.backup.repository.SegmentInfo;
import io.quorate.server.shipping.LogCursor;
import io.quorate.server.shipping.ShippingException;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one unbroken sequence of segments during one leader's term. The {@link Archiver} creates a
 * new writer after a leader change and after a gap. One thread writes; the accessors are
 * thread-safe.
 */
final class ArchiveWriter {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveWriter.class);

  /** The size at which a segment ends. A backlog is archived one segment at a time. */
  static final int SEGMENT_BYTES = 4 << 20;

  /** How often an idle cluster writes an empty segment, to show that the archive still works. */
  static final Duration IDLE_INTERVAL = Duration.ofMinutes(1);

  /**
   * How many directories with segments of this node's history are searched for the end of the
   * archive. After overlapping writers or a restore, the last one need not contain it.
   */
  private static final int DIRECTORIES_SEARCHED = 3;

  final ArchiveSource source;
  final BackupStore store;
  final long term;

  private final ArchiveStore archive;
  private volatile TermIndex position;
  private long writtenAtMs;

  /**
   * The latest time up to which the archive is known to be complete, even if no segment says so.
   */
  private long confirmedMs;

  /** The last position of this node's history that is in the archive. */
  private record End(TermIndex position, boolean readable, SegmentInfo segment) {
    boolean hasEntries() {
      return position.index() > segment.previous().index();
    }
  }

  /** Creates a writer whose first entry is the one after {@code position}. */
  ArchiveWriter(ArchiveSource source, BackupStore store, long term, TermIndex position) {
    this.source = source;
    this.store = store;
    this.term = term;
    this.archive = store.archive();
    this.position = position;
  }

  /**
   * Creates a writer that continues after the last archived entry of this node's history. If the
   * archive is new or has a new encryption key, the writer starts at the latest backup, provided
   * that the log reaches back that far, so that no further base backup is needed.
   *
   * @throws RequestException REFUSED if the key is not the repository's
   */
  static ArchiveWriter resume(ArchiveSource source, BackupStore store, long term)
      throws IOException {
    BackupCatalog catalog = store.catalog();
    store.requireKey(catalog);
    var archive = store.archive();
    requireNoLaterHistory(source, archive, catalog, term);
    Optional<End> end = findEnd(source, archive);
    TermIndex applied = source.state().applied();
    TermIndex start = end.map(End::position).orElse(applied);
    if (end.isPresent() && !matchesLog(source, archive, end.get())) {
      String problem =
          "archive segment %s is damaged or was written by a competing primary"
              .formatted(end.get().segment().name());
      // Skip at least one entry, so that no chain leads from those segments to the new ones.
      if (start.index() == applied.index()) {
        throw new IOException(problem + "; archiving resumes after the next write");
      }
      LOG.warn("{}; the archive continues after {} with a new base backup", problem, applied);
      return new ArchiveWriter(source, store, term, applied);
    }
    List<CatalogEntry> backups = backupsOnHistory(source, store, catalog);
    if (end.filter(End::readable).isEmpty() && !backups.isEmpty()) {
      TermIndex backup = backups.getFirst().position();
      if (backup.index() < start.index() && source.log().entry(backup.index() + 1).isPresent()) {
        start = backup;
      }
    }
    return new ArchiveWriter(source, store, term, start);
  }

  /**
   * Fails if the repository has a higher position than this leader, because a restore chooses the
   * history with the highest one. That happens after a forced promotion of a node that had missed
   * an earlier promotion or restore.
   */
  private static void requireNoLaterHistory(
      ArchiveSource source, ArchiveStore archive, BackupCatalog catalog, long term)
      throws IOException {
    // A follower's backup can be ahead of the leader's state, but not in a later term.
    TermIndex highest =
        catalog
            .cluster(source.groupId())
            .map(cluster -> cluster.head().position())
            .filter(position -> position.term() > term)
            .orElse(TermIndex.NONE);
    List<ArchiveStore.Directory> directories = archive.directories(source.groupId()).reversed();
    for (var directory : directories.stream().limit(DIRECTORIES_SEARCHED).toList()) {
      for (SegmentInfo segment : archive.list(directory)) {
        highest = Comparators.max(highest, segment.last());
      }
    }
    if (highest.compareTo(source.state().applied()) > 0) {
      throw new IOException(
          ("the repository has a history that this cluster lacks, up to %s, and a restore would"
                  + " choose it; after a forced promotion or a recovery, set backup.repository to"
                  + " a new repository")
              .formatted(highest));
    }
  }

  /**
   * Returns false if the last archived write is damaged or differs from the one in the log. Names
   * cannot show that, because two forced promotions can give different entries the same position.
   */
  private static boolean matchesLog(ArchiveSource source, ArchiveStore archive, End end)
      throws IOException {
    if (!end.readable() || !end.hasEntries()) {
      return true;
    }
    LogBatch batch;
    try {
      batch = archive.read(end.segment()).getBatch();
    } catch (RequestException e) {
      // A segment that a newer version wrote is refused, but is not damaged.
      return e.error().getCode() != ErrorCode.DATA_CORRUPT;
    }
    for (long index = end.position().index(); index > batch.getPreviousIndex(); index--) {
      ShippedEntry archived =
          batch.getEntries(Math.toIntExact(index - batch.getPreviousIndex() - 1));
      if (!archived.getData().isEmpty()) {
        return source.log().entry(index).map(archived::equals).orElse(true);
      }
    }
    return true;
  }

  private static Optional<End> findEnd(ArchiveSource source, ArchiveStore archive)
      throws IOException {
    Comparator<End> order =
        Comparator.comparing(End::position)
            .thenComparing(End::readable)
            .thenComparing(End::hasEntries);
    End best = null;
    int searched = 0;
    for (ArchiveStore.Directory directory : archive.directories(source.groupId()).reversed()) {
      if (!isOnHistory(source, directory.start())) {
        continue;
      }
      List<SegmentInfo> segments = archive.list(directory);
      try (StateView view = source.state().view()) {
        for (SegmentInfo segment : segments) {
          TermIndex shared = lastOnHistory(view, segment);
          End end = shared == null ? null : new End(shared, archive.canRead(segment), segment);
          if (end != null && (best == null || order.compare(end, best) > 0)) {
            best = end;
          }
        }
      }
      if (best != null && ++searched == DIRECTORIES_SEARCHED) {
        break;
      }
    }
    return Optional.ofNullable(best);
  }

  /** Returns the last position of a segment that the cluster has not discarded, if any. */
  private static @Nullable TermIndex lastOnHistory(StateView view, SegmentInfo segment) {
    long index = view.lastIndexUpTo(segment.last());
    return index >= segment.previous().index() && isOnHistory(view, segment.positionAt(index))
        ? segment.positionAt(index)
        : null;
  }

  /** Returns the backups of this node's history that have the store's key, the latest first. */
  static List<CatalogEntry> backupsOnHistory(
      ArchiveSource source, BackupStore store, BackupCatalog catalog) {
    return catalog.backups().stream()
        .filter(backup -> backup.groupId().equals(source.groupId()))
        .filter(backup -> backup.keyId().equals(store.keyId()))
        .filter(backup -> isOnHistory(source, backup.position()))
        .sorted(BackupCatalog.BY_INDEX.reversed())
        .toList();
  }

  private static boolean isOnHistory(ArchiveSource source, TermIndex position) {
    try (StateView view = source.state().view()) {
      return isOnHistory(view, position);
    }
  }

  private static boolean isOnHistory(StateView view, TermIndex position) {
    return view.onHistory(TermHistory.epochOf(position.term()), position.term(), position.index());
  }

  /** Returns the position of the last archived entry. */
  TermIndex position() {
    return position;
  }

  /**
   * Archives the entries that this node has applied. After a failure, the next call continues after
   * the last stored segment.
   *
   * @param completeUntilMs the time before which every acknowledged write has been applied, or 0
   * @param force whether to record that time even if nothing was written for less than {@link
   *     #IDLE_INTERVAL}
   * @param onStored receives the size of each stored segment
   * @throws ShippingException PURGED if the log no longer contains the next entry
   */
  void write(long completeUntilMs, boolean force, LongConsumer onStored)
      throws IOException, ShippingException {
    var cursor = new LogCursor(source.state(), source.log(), position);
    for (boolean last = false; !last; ) {
      LogBatch batch =
          cursor
              .next(SEGMENT_BYTES)
              .orElseThrow(() ->
                  new IOException(
                      "the archive ends at %s, which this node has not applied"
                          .formatted(position)));
      last = !batch.getDigest().isEmpty();
      boolean isTimeDue =
          force || Math.abs(completeUntilMs - writtenAtMs) >= IDLE_INTERVAL.toMillis();
      if (batch.getEntriesCount() > 0 || (completeUntilMs > 0 && isTimeDue)) {
        archive
            .append(source.groupId(), batch, last ? completeUntilMs : 0)
            .forEach(segment -> onStored.accept(segment.sizeBytes()));
        writtenAtMs = last ? completeUntilMs : 0;
      }
      position = cursor.position();
    }
    confirmedMs = Math.max(confirmedMs, completeUntilMs);
  }

  /**
   * Records how long the cluster has been idle since the last segment. This does not need the
   * state, which an in-place restore closes, so the abandoned branch can be restored up to that
   * restore.
   */
  void writeIdleTime() throws IOException {
    if (confirmedMs > writtenAtMs) {
      var empty =
          LogBatch.newBuilder().setPreviousTerm(position.term()).setPreviousIndex(position.index());
      archive.append(source.groupId(), empty.build(), confirmedMs);
      writtenAtMs = confirmedMs;
    }
  }
}
