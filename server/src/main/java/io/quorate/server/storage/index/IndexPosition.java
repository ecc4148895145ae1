package io.quorate.server.storage.index;

import io.quorate.command.TermIndex;
import io.quorate.engine.StateView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.IndexWriterConfig.OpenMode;
import org.apache.lucene.index.NoMergePolicy;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.store.FSDirectory;

/**
 * Identifies the version of the state that an index reflects. It is stored in the Lucene commit
 * data.
 *
 * @param changes the change counter up to which all changes are in the index
 * @param asOf the change counter of the newest state that the index may contain data from
 * @param epoch the epoch of that state
 * @param applied the last log position applied to that state
 */
record IndexPosition(long changes, long asOf, long epoch, TermIndex applied) {
  /** The format version of the index fields. An index with a different version is rebuilt. */
  private static final String FORMAT = "2";

  /** The position of an index that is empty, or whose contents match no version of the data. */
  static final IndexPosition NONE = new IndexPosition(0, 0, 0, TermIndex.NONE);

  /**
   * Reads from an open Lucene index which version of the data that index reflects.
   *
   * @throws IOException if the index has a different format version
   */
  static IndexPosition of(IndexWriter writer) throws IOException {
    Map<String, String> data = commitData(writer);
    return data.isEmpty() ? NONE : read(data);
  }

  /** Returns the progress of background work that was last passed to {@link #write}. */
  static String progress(IndexWriter writer) {
    return commitData(writer).getOrDefault("progress", "");
  }

  private static Map<String, String> commitData(IndexWriter writer) {
    var data = new HashMap<String, String>();
    Iterable<Map.Entry<String, String>> stored = writer.getLiveCommitData();
    if (stored != null) {
      stored.forEach(each -> data.put(each.getKey(), each.getValue()));
    }
    return data;
  }

  /**
   * Reads from the closed Lucene index in a directory which version of the data that index
   * reflects.
   *
   * @throws IOException if the index is missing, unreadable or has a different format version
   */
  static IndexPosition of(Path directory) throws IOException {
    try (var files = FSDirectory.open(directory)) {
      return read(SegmentInfos.readLatestCommit(files).getUserData());
    }
  }

  private static IndexPosition read(Map<String, String> data) throws IOException {
    String format = data.get("format");
    if (!FORMAT.equals(format)) {
      throw new IOException("the index has format %s, expected %s".formatted(format, FORMAT));
    }
    return new IndexPosition(
        Long.parseLong(data.get("changes")),
        Long.parseLong(data.get("as_of")),
        Long.parseLong(data.get("epoch")),
        new TermIndex(Long.parseLong(data.get("term")), Long.parseLong(data.get("index"))));
  }

  /**
   * Stores this position in the writer's next commit.
   *
   * @param progress the progress of optional background work
   */
  void write(IndexWriter writer, String progress) {
    writer.setLiveCommitData(
        Map.of(
                "format", FORMAT,
                "changes", Long.toString(changes),
                "as_of", Long.toString(asOf),
                "epoch", Long.toString(epoch),
                "term", Long.toString(applied.term()),
                "index", Long.toString(applied.index()),
                "progress", progress)
            .entrySet());
  }

  /** Commits this position to a closed index. */
  void write(Path directory) throws IOException {
    var config = new IndexWriterConfig().setMergePolicy(NoMergePolicy.INSTANCE);
    try (var files = FSDirectory.open(directory);
        var writer = new IndexWriter(files, config.setOpenMode(OpenMode.APPEND))) {
      write(writer, progress(writer));
    }
  }

  /**
   * Returns the position of an index that includes all changes up to sequence number {@code upTo},
   * and whose content was read from the given view.
   */
  IndexPosition at(StateView view, long upTo) {
    return new IndexPosition(upTo, view.operations(), view.epoch(), view.applied());
  }

  boolean isUnknown() {
    return applied.equals(TermIndex.NONE);
  }

  /**
   * Returns whether the view is at least as recent as this position. The view can be older while
   * the node is replaying its Raft log.
   */
  boolean isReachedBy(StateView view) {
    return view.applied().index() >= applied.index() && view.operations() >= asOf;
  }

  /**
   * Returns whether this position is part of the view's log history. This is false if the indexed
   * writes have been rolled back.
   */
  boolean isInHistoryOf(StateView view) {
    return view.onHistory(epoch, applied.term(), applied.index());
  }
}
