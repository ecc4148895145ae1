package io.quorate.server.storage.index;

import io.quorate.document.DistinctVectors;
import io.quorate.document.RecallSample;
import io.quorate.document.RecallTarget;
import io.quorate.document.SearchIndex;
import io.quorate.document.TextFields;
import io.quorate.proto.v1.IndexProgress;
import io.quorate.proto.v1.RecallEstimate;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.storage.disk.DiskUsage;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.CorruptStateException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains this node's vector and full-text indexes, which are built from its copy of the
 * replicated documents.
 */
public final class SearchIndexes implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SearchIndexes.class);

  /**
   * The number of changes that a vector index may lag behind before a search raises the priority of
   * indexing.
   */
  private static final int MAX_UNREAD_CHANGES = 10_000;

  /**
   * The minimum size of a collection with a full-text index. A search of a smaller one analyzes all
   * of its text, which takes about as long as opening an index.
   */
  private static final int MIN_TEXT_BYTES = 32 << 10;

  private final IndexManager<DistinctVectors, VectorIndex> vectors;
  private final IndexManager<TextFields, TextIndex> text;
  private final RecallMonitor recall;
  private volatile boolean measuresRecall;

  /**
   * Starts maintaining the vector and full-text indexes for the documents of a Raft group.
   *
   * @param directory the Raft group's directory
   * @param disk measures the free space, which limits index builds and merges
   * @param onCorruption the callback to invoke if the node's data is found to be corrupt
   */
  public SearchIndexes(
      Path directory,
      LocalState state,
      Supplier<DiskUsage> disk,
      FileDescriptorBudget files,
      Consumer<CorruptStateException> onCorruption) {
    this.vectors =
        new IndexManager<>(
            new IndexManager.Kind<>(
                "vectors",
                DistinctVectors.class,
                SearchIndex.MIN_VECTOR_DOCUMENTS,
                true,
                VectorIndex::new),
            IndexPool.Capacity.of(files),
            directory,
            state,
            disk,
            onCorruption);
    this.text =
        new IndexManager<>(
            new IndexManager.Kind<>(
                "text", TextFields.class, MIN_TEXT_BYTES, false, TextIndex::new),
            IndexPool.Capacity.of(files),
            directory,
            state,
            disk,
            onCorruption);
    this.recall =
        new RecallMonitor(state, RecallMonitor.Timing.DEFAULT, System::nanoTime, onCorruption);
  }

  /** Starts to measure the recall of a sample of the approximate searches. */
  public void measureRecall() {
    measuresRecall = true;
  }

  /** Returns the measured recall of each collection that has one, by name. Thread-safe. */
  public Map<String, RecallEstimate> recallEstimates() {
    return recall.estimates();
  }

  /**
   * Returns the indexes for searching the node's data.
   *
   * @param generation the value of {@link LocalState#generation}, which increases whenever a full
   *     sync replaces the data
   */
  public SearchIndex of(long generation) {
    return new SearchIndex() {
      @Override
      public @Nullable VectorSnapshot vectorIndex(long collection, long changes, Runnable pause) {
        VectorIndex index = vectors.get(collection, pause);
        if (index == null) {
          return null;
        }
        VectorSnapshot searcher = index.searcher(generation, changes);
        if (searcher == null
            || searcher.pendingUpdates().size() > MIN_VECTOR_DOCUMENTS
            || changes - searcher.changes() > MAX_UNREAD_CHANGES) {
          vectors.reportMiss();
        }
        return searcher;
      }

      @Override
      public @Nullable TextSnapshot textIndex(long collection, long changes, Runnable pause) {
        TextIndex index = text.get(collection, pause);
        return index == null ? null : index.searcher(generation, changes);
      }

      @Override
      public TextSnapshot emptyTextIndex() {
        return new TextSearcher(null, () -> {});
      }

      @Override
      public List<IndexProgress> progress(long collection) {
        return Stream.of(vectors, text).flatMap(manager -> manager.progress(collection)).toList();
      }

      @Override
      public void offerSample(RecallTarget target, Supplier<RecallSample> sample) {
        if (measuresRecall) {
          recall.offer(generation, target, sample);
        }
      }

      @Override
      public Optional<RecallEstimate> recall(RecallTarget target) {
        return recall.estimate(generation, target);
      }
    };
  }

  /**
   * Hard-links the index files into a directory, to be sent to another node in a full sync.
   * Thread-safe.
   *
   * @return the links of each index that is currently available
   */
  public List<List<Path>> link(Path target) {
    return Stream.of(vectors, text).flatMap(manager -> manager.link(target).stream()).toList();
  }

  /** Returns whether a file received in a full sync is an index file created by {@link #link}. */
  public static boolean isIndexFile(String name) {
    return SnapshotIndexFiles.isIndexFileName(name);
  }

  /**
   * Sets aside the index files received from another node, to be used once the received data is
   * opened. If this fails, the indexes are rebuilt instead.
   *
   * @param from the directory of the received files, which may also contain other files
   * @param groupDirectory the Raft group's directory
   */
  public static void receive(Path from, Path groupDirectory) {
    try {
      SnapshotIndexFiles.unpack(from, groupDirectory);
    } catch (IOException e) {
      LOG.warn("cannot use the indexes received in a full sync; they will be rebuilt", e);
    }
  }

  /**
   * Stops indexing and commits all Lucene indexes to disk, so that the next startup can reuse them.
   */
  @Override
  public void close() {
    recall.close();
    vectors.close();
    text.close();
  }
}
