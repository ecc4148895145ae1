package io.quorate.server.storage.index;

import io.quorate.change.ChangeRecord;
import io.quorate.command.Bytes;
import io.quorate.document.IndexedContent;
import io.quorate.document.SearchIndex.Touched;
import io.quorate.engine.DocumentChanges;
import io.quorate.engine.View;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.StringField;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexCommit;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.KeepOnlyLastCommitDeletionPolicy;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.MultiTerms;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.SnapshotDeletionPolicy;
import org.apache.lucene.index.Term;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An index of one kind of content of a collection, by key. Written by one thread.
 *
 * <p>What belongs into it is always asked of a state, never taken from an event: so it does no harm
 * to look at a key twice. Changes tell which keys to look at. When they are not known, all are
 * looked at, little by little.
 *
 * <p>Of two refreshes the older one is kept, for searches that took their state before the newer.
 *
 * @param <C> what searches need beside what Lucene has
 */
abstract class CollectionIndex<C> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CollectionIndex.class);

  /** Field of each key, as a term and as a value. */
  static final String KEY = "key";

  /** Changed documents that wait; with more the change log is not read on. */
  private static final int WAITING = 20_000;

  private static final int TOGETHER = 500;
  private static final long LONGEST_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long REST_NANOS = Duration.ofSeconds(2).toNanos();
  private static final long COMMIT_NANOS = Duration.ofSeconds(30).toNanos();

  /** With a commit that only says that nothing has changed. */
  private static final long MARK_NANOS = Duration.ofMinutes(5).toNanos();

  private final Path folder;

  /** Keeps the files of a commit while they are linked. */
  private final SnapshotDeletionPolicy commits =
      new SnapshotDeletionPolicy(new KeepOnlyLastCommitDeletionPolicy());

  final IndexWriter writer;
  private DirectoryReader reader;

  /** What the index is equal to, but for {@link #fresh}. */
  IndexPosition mark;

  /** Of the state that is followed; -1 = none yet. */
  private long generation = -1;

  /** Changes that were looked at, of which these documents still wait. */
  private long read;

  /** Some that were not read are trimmed. */
  private boolean hasGap;

  private final ArrayDeque<Touched> touched = new ArrayDeque<>();

  /** Keys that were put in (true) or taken out since the last refresh. */
  final Map<Bytes, Boolean> fresh = new HashMap<>();

  /** All keys up to {@link #swept} have been looked at; null = the first are next. */
  private boolean isSweeping;

  private @Nullable Bytes swept;
  private long seen;
  private long sweepBeganNanos;

  private volatile long documents;
  private volatile Progress progress = new Progress(0, Duration.ZERO);

  private long refreshedNanos = System.nanoTime();
  private long floodedNanos = System.nanoTime() - REST_NANOS;
  private long committedNanos = System.nanoTime();

  private boolean isComplete;
  private boolean hasRoom = true;

  private volatile @Nullable IndexSnapshot<C> now;
  private volatile @Nullable IndexSnapshot<C> before;
  private volatile boolean isDamaged;

  CollectionIndex(Path folder, IndexWriterConfig config) throws IOException {
    this.folder = folder;
    config
        .setIndexDeletionPolicy(commits)
        .setCommitOnClose(false)
        .setMaxFullFlushMergeWaitMillis(0)
        .setMergeScheduler(new SharedMergeScheduler());
    this.writer = new IndexWriter(FSDirectory.open(folder), config);
    DirectoryReader opened = null;
    try {
      this.mark = IndexPosition.of(writer);
      opened = DirectoryReader.open(writer);
      this.reader = opened;
      for (LeafReaderContext leaf : reader.leaves()) {
        leaf.reader().checkIntegrity(); // which Lucene does of its own accord only when it merges
      }
    } catch (IOException | RuntimeException e) {
      IOUtils.closeWhileHandlingException(opened); // else its files stay mapped
      writer.rollback(); // gives the lock back
      throw e;
    }
  }

  abstract IndexedContent content();

  /** What a change of a document may have put in or taken out. */
  abstract List<Bytes> keys(Touched document);

  /** The next keys that the state has. */
  abstract List<Bytes> keys(View view, @Nullable Bytes after, int most);

  /** Makes the index have of a key what the state has, and notes it in {@link #fresh}. */
  abstract void settle(View view, Bytes key) throws IOException;

  abstract C companion(DirectoryReader of);

  /** May begin merges for which there was no time while documents poured in. */
  void compact(DirectoryReader reader) throws IOException {}

  /** Makes searches better, for a while; true when nothing is left to do. */
  boolean improve(DirectoryReader reader, long nanos) throws IOException {
    return true;
  }

  /** For a state with so many changes; the caller gives its reader back. Any thread. */
  final @Nullable IndexSnapshot<C> open(long ofGeneration, long changes) {
    for (IndexSnapshot<C> each : Arrays.asList(now, before)) {
      if (each != null
          && each.generation() == ofGeneration
          && each.mark().asOf() <= changes
          && each.reader().tryIncRef()) {
        return each;
      }
    }
    return null;
  }

  /** How many documents are in it, and how long the others will take. Any thread. */
  record Progress(long documents, Duration remaining) {}

  final Progress progress() {
    return progress;
  }

  /** How many the collection has, more or less. */
  final void documents(long count) {
    documents = count;
  }

  /** Whether the disk has any, for what need not be written. */
  final void room(boolean hasRoom) {
    this.hasRoom = hasRoom;
  }

  private Progress measure() {
    if (!isSweeping) {
      return new Progress(Math.max(0, documents - touched.size()), Duration.ZERO);
    }
    long left = Math.max(0, documents - seen);
    Duration taken = Duration.ofNanos(System.nanoTime() - sweepBeganNanos);
    return new Progress(
        Math.min(seen, documents),
        seen == 0 ? Duration.ZERO : taken.multipliedBy(left).dividedBy(seen));
  }

  /** Told by a search that could not read it. */
  final void damaged() {
    isDamaged = true;
  }

  /** Whether a search could not read it. */
  boolean isDamaged() {
    return isDamaged;
  }

  /** Begins with a state that was opened. False while that has not come to where the index is. */
  boolean meet(View view, long ofGeneration) throws IOException {
    if (ofGeneration == generation) {
      return true;
    }
    withdraw();
    boolean isKnown = mark.isUnknown() || mark.isOfHistoryOf(view);
    if (isKnown && !mark.isReachedBy(view)) {
      return false;
    }
    touched.clear();
    read = mark.changes();
    generation = ofGeneration;
    for (Bytes key : List.copyOf(fresh.keySet())) {
      settle(view, key); // what was done to them may be lost
    }
    if (!isKnown || mark.isUnknown()) {
      sweep(view);
    }
    return true;
  }

  /** Where to read on in the change log; 0 = not now. */
  long wanted() {
    return touched.size() < WAITING && !hasGap ? read + 1 : 0;
  }

  /** What was read, without a gap in itself. */
  void see(List<ChangeRecord> changes) {
    if (wanted() == 0 || changes.getLast().counter() <= read) {
      return;
    }
    if (changes.getFirst().counter() > read + 1) {
      hasGap = true;
      return;
    }
    for (Touched each : DocumentChanges.of(content().name(), changes)) {
      if (each.change() > read) {
        touched.add(each);
      }
    }
    read = changes.getLast().counter();
  }

  /** Looks at all keys, as nobody knows which have changed. */
  private void sweep(View view) throws IOException {
    LOG.info("all documents are looked at for the index in {}", folder);
    withdraw();
    hasGap = false;
    touched.clear();
    read = view.operations();
    isSweeping = true;
    swept = null;
    seen = 0;
    sweepBeganNanos = System.nanoTime();
    mark = mark.unknown();
  }

  boolean isSweeping() {
    return isSweeping;
  }

  /**
   * Goes on a little, if it is time.
   *
   * @return whether there is more to do at once
   */
  boolean goOn(View view) throws IOException {
    if (hasGap) {
      sweep(view);
    }
    if (isSweeping) {
      sweepOn(view);
      progress = measure();
      commitIfDue();
      return true;
    }
    boolean isRested = System.nanoTime() - refreshedNanos > REST_NANOS;
    if (touched.size() >= TOGETHER) {
      putIn(view);
      floodedNanos = System.nanoTime();
    } else if (!touched.isEmpty() && isRested) {
      putIn(view);
    } else if (isRested && !reader.isCurrent()) {
      refresh(mark.at(view, read)); // with what has been merged
    }
    progress = measure();
    // What is improved of a segment is lost when it is merged away.
    boolean isCalm = System.nanoTime() - floodedNanos > REST_NANOS && isMerged();
    isComplete = improve(reader, REST_NANOS / (isCalm ? 10 : 1_000)) && isCalm;
    IndexSnapshot<C> last = now;
    C companion = companion(reader);
    if (last == null
        || last.changes() != read
        || !last.mark().equals(mark)
        || !last.companion().equals(companion)) {
      now = new IndexSnapshot<>(reader, generation, mark, read, List.copyOf(touched), companion);
    }
    if (touched.isEmpty()
        && mark.asOf() < view.operations()
        && System.nanoTime() - committedNanos > MARK_NANOS) {
      mark = mark.at(view, read);
      commit();
    }
    commitIfDue();
    return isCalm ? !isComplete : touched.size() >= TOGETHER;
  }

  private boolean isMerged() throws IOException {
    if (hasRoom && writer.getMergingSegments().isEmpty() && reader.isCurrent()) {
      compact(reader);
    }
    return writer.getMergingSegments().isEmpty() && reader.isCurrent();
  }

  /** Whether few documents wait, and nothing is left to improve. */
  final boolean isComplete() {
    return isComplete;
  }

  /** Whether nothing is left to do before the next change. */
  boolean isIdle() throws IOException {
    return !isSweeping && isComplete && touched.isEmpty() && !writer.hasUncommittedChanges();
  }

  /** The next keys of the state, and those of the index that lie between them. */
  private void sweepOn(View view) throws IOException {
    List<Bytes> next = keys(view, swept, TOGETHER);
    var known = new HashSet<>(next);
    Terms terms = MultiTerms.getTerms(reader, KEY);
    if (terms != null) {
      TermsEnum in = terms.iterator();
      BytesRef from = swept == null ? new BytesRef() : new BytesRef(swept.array());
      BytesRef end = next.isEmpty() ? null : new BytesRef(next.getLast().array());
      if (in.seekCeil(from) != TermsEnum.SeekStatus.END) {
        for (BytesRef term = in.term();
            term != null && (end == null || term.compareTo(end) <= 0);
            term = in.next()) {
          known.add(SegmentKeys.bytes(term));
        }
      }
    }
    for (Bytes key : known) {
      settle(view, key);
    }
    if (next.isEmpty()) {
      isSweeping = false;
      refresh(mark.at(view, touched.isEmpty() ? read : touched.getFirst().change() - 1));
      commit(); // also when it has lacked nothing: else each start would sweep it again
    } else {
      swept = next.getLast();
      seen += next.size();
      if (fresh.size() > WAITING) {
        refresh(mark);
      }
    }
  }

  /** The next of the documents that wait. They wait until the index has been refreshed. */
  private void putIn(View view) throws IOException {
    long began = System.nanoTime();
    int done = 0;
    long next = read + 1;
    for (Touched each : touched) {
      if (System.nanoTime() - began > LONGEST_NANOS) {
        next = each.change();
        break;
      }
      for (Bytes key : keys(each)) {
        settle(view, key);
      }
      done++;
    }
    refresh(mark.at(view, next - 1));
    for (; done > 0; done--) {
      touched.remove();
    }
  }

  /** A document of Lucene's with this key. */
  static Document keyed(Bytes key) {
    var document = new Document();
    var bytes = new BytesRef(key.array());
    document.add(new StringField(KEY, bytes, Field.Store.NO));
    document.add(new BinaryDocValuesField(KEY, bytes));
    return document;
  }

  static Term term(Bytes key) {
    return new Term(KEY, new BytesRef(key.array()));
  }

  final boolean isIn(Bytes key) throws IOException {
    Boolean changed = fresh.get(key);
    return changed == null ? find(key) != null : changed;
  }

  /** Where Lucene has a document. */
  private record Place(LeafReader segment, int document) {}

  /** What the last refresh has of a key. */
  private @Nullable Place find(Bytes key) throws IOException {
    for (LeafReaderContext leaf : reader.leaves()) {
      Bits exists = leaf.reader().getLiveDocs();
      PostingsEnum found = leaf.reader().postings(term(key), PostingsEnum.NONE);
      for (int id = found == null ? DocIdSetIterator.NO_MORE_DOCS : found.nextDoc();
          id != DocIdSetIterator.NO_MORE_DOCS;
          id = found.nextDoc()) {
        if (exists == null || exists.get(id)) {
          return new Place(leaf.reader(), id);
        }
      }
    }
    return null;
  }

  /** What the last refresh has of a key in a field of such values. */
  final @Nullable BytesRef found(Bytes key, String field) throws IOException {
    Place place = find(key);
    BinaryDocValues values = place == null ? null : place.segment().getBinaryDocValues(field);
    return place != null && values != null && values.advanceExact(place.document())
        ? values.binaryValue()
        : null;
  }

  private void refresh(IndexPosition next) throws IOException {
    DirectoryReader newer = DirectoryReader.openIfChanged(reader, writer);
    if (newer != null) {
      IndexSnapshot<C> older = before;
      before = now; // keeps its reader open
      now = null;
      if (older != null) {
        older.reader().decRef();
      }
      if (before == null) {
        reader.decRef();
      }
      reader = newer;
    }
    fresh.clear();
    mark = next;
    refreshedNanos = System.nanoTime();
  }

  /** Nobody searches it from now on. */
  private void withdraw() throws IOException {
    now = null;
    IndexSnapshot<C> older = before;
    before = null;
    if (older != null) {
      older.reader().decRef();
    }
  }

  private void commitIfDue() throws IOException {
    if (writer.hasUncommittedChanges() && System.nanoTime() - committedNanos > COMMIT_NANOS) {
      commit();
    }
  }

  private void commit() throws IOException {
    mark.write(writer);
    writer.commit();
    committedNanos = System.nanoTime();
  }

  /**
   * Links the files of the last commit into another folder, under names that begin like this. Any
   * thread.
   *
   * @return the links; empty = there is no commit yet
   */
  final List<Path> link(Path into, String prefix) throws IOException {
    IndexCommit commit;
    try {
      commit = commits.snapshot();
    } catch (IllegalStateException none) {
      return List.of();
    }
    try {
      var links = new ArrayList<Path>();
      for (String each : commit.getFileNames()) {
        Path link = into.resolve(prefix + each);
        ReceivedIndexes.link(folder.resolve(each), link);
        links.add(link);
      }
      return links;
    } finally {
      commits.release(commit);
    }
  }

  /** Keeps what it has for the next start. */
  @Override
  public void close() throws IOException {
    try {
      if (!fresh.isEmpty()) {
        mark = mark.unknown(); // a step was broken off
      }
      if (writer.hasUncommittedChanges()) {
        commit();
      }
    } finally {
      withdraw();
      reader.decRef();
      writer.rollback(); // ends merges that are under way
    }
  }
}
