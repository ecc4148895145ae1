package io.quorate.server.storage.index;

import io.quorate.document.IndexedContent;
import io.quorate.server.api.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The state of an index that a node keeps even while the index is closed. Threads other than the
 * indexer use only the final and volatile fields.
 */
final class ManagedIndex<I extends CollectionIndex<?>> {
  final long collection;
  final String name;
  final Path directory;

  /** The open index, or null while it is closed. */
  volatile @Nullable I index;

  volatile long documents;

  /** An estimate of the number of documents that the closed index lacks. */
  final AtomicLong backlog;

  /** The position of the last search among all searches, or 0 if there was none. */
  volatile long lastSearch;

  /** The time at which the index was last opened, searched or written. */
  volatile long usedNanos;

  /** A change up to which the files are known to be current and intact, or 0. */
  long indexedUpTo;

  long openedNanos;

  /** The last change before the index was opened, or 0 once the index has had its turn. */
  long turnEnd;

  boolean isAttached;
  int failures;
  Deadline retry = Deadline.after(Duration.ZERO);

  ManagedIndex(IndexedContent content, Path directory) {
    this.collection = content.collection();
    this.name = content.name();
    this.directory = directory;
    this.backlog = new AtomicLong(content.documents());
  }

  /** Returns whether closing the index would interrupt its turn, a sweep or a merge. */
  boolean isBusy() {
    I open = index;
    return open != null
        && (turnEnd > 0 || open.isSweeping() || !open.writer.getMergingSegments().isEmpty());
  }

  CollectionIndex.Progress progress() {
    I open = index;
    return open == null
        ? new CollectionIndex.Progress(Math.max(0, documents - backlog.get()), Duration.ZERO)
        : open.progress();
  }
}
