package io.quorate.server.storage.index;

import io.quorate.command.TermIndex;
import io.quorate.engine.View;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.store.FSDirectory;

/**
 * Which state an index is of; kept with its files.
 *
 * @param changes all that these did to its content is in the index
 * @param asOf changes of the state that it may know of
 * @param epoch and {@code applied} are where that state was in the log
 * @param scale what vectors are multiplied with before they go in; 0 = not chosen yet
 */
record IndexPosition(long changes, long asOf, long epoch, TermIndex applied, float scale) {
  /** Of fields and what they mean, for all indexes. Those of another one are made anew. */
  private static final String FORMAT = "2";

  /** Of an index that has nothing yet. */
  static final IndexPosition NONE = new IndexPosition(0, 0, 0, TermIndex.NONE, 0);

  /**
   * @throws IOException the index has another format
   */
  static IndexPosition of(IndexWriter writer) throws IOException {
    var data = new HashMap<String, String>();
    Iterable<Map.Entry<String, String>> stored = writer.getLiveCommitData();
    if (stored != null) {
      stored.forEach(each -> data.put(each.getKey(), each.getValue()));
    }
    return data.isEmpty() ? NONE : read(data);
  }

  /**
   * Of an index that is not open.
   *
   * @throws IOException it has another format, or there is none that can be read
   */
  static IndexPosition of(Path folder) throws IOException {
    try (var files = FSDirectory.open(folder)) {
      return read(SegmentInfos.readLatestCommit(files).getUserData());
    }
  }

  private static IndexPosition read(Map<String, String> data) throws IOException {
    String format = data.get("format");
    if (!FORMAT.equals(format)) {
      throw new IOException("it has format %s instead of %s".formatted(format, FORMAT));
    }
    return new IndexPosition(
        Long.parseLong(data.get("changes")),
        Long.parseLong(data.get("as_of")),
        Long.parseLong(data.get("epoch")),
        new TermIndex(Long.parseLong(data.get("term")), Long.parseLong(data.get("index"))),
        Float.parseFloat(data.get("scale")));
  }

  void write(IndexWriter writer) {
    writer.setLiveCommitData(
        Map.of(
                "format", FORMAT,
                "changes", Long.toString(changes),
                "as_of", Long.toString(asOf),
                "epoch", Long.toString(epoch),
                "term", Long.toString(applied.term()),
                "index", Long.toString(applied.index()),
                "scale", Float.toString(scale))
            .entrySet());
  }

  /** The same index after it was made equal to this state. */
  IndexPosition at(View view, long upTo) {
    return new IndexPosition(upTo, view.operations(), view.epoch(), view.applied(), scale);
  }

  IndexPosition scaled(float by) {
    return new IndexPosition(changes, asOf, epoch, applied, by);
  }

  /** Nobody knows which vectors the index has. */
  IndexPosition unknown() {
    return NONE.scaled(scale);
  }

  boolean isUnknown() {
    return applied.equals(TermIndex.NONE);
  }

  /** Whether the state is at least as new; it may be on its way there. */
  boolean isReachedBy(View view) {
    return view.applied().index() >= applied.index() && view.operations() >= asOf;
  }

  /** False when the state has another history, in which this one's end is lost. */
  boolean isOfHistoryOf(View view) {
    return view.onHistory(epoch, applied.term(), applied.index());
  }
}
