package io.quorate.server.storage.index;

import io.quorate.command.Bytes;
import io.quorate.document.IndexBehindException;
import io.quorate.document.SearchHit;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.DocumentUpdate;
import io.quorate.document.TextQuery;
import io.quorate.proto.v1.Highlight;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.MultiReader;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.jspecify.annotations.Nullable;

/**
 * Runs full-text searches that return up-to-date results even if the index lags behind. For each
 * search, recently changed documents are excluded from the on-disk index and indexed in memory
 * instead.
 */
final class TextSearcher implements SearchIndex.TextSnapshot {
  private final @Nullable IndexSnapshot<List<LiveTermStatistics>> index;
  private final Runnable onDamaged;

  /**
   * Creates a searcher over an index snapshot.
   *
   * @param index the snapshot, or null for an empty index
   * @param onDamaged the callback to invoke if the index cannot be read
   */
  TextSearcher(@Nullable IndexSnapshot<List<LiveTermStatistics>> index, Runnable onDamaged) {
    this.index = index;
    this.onDamaged = onDamaged;
  }

  @Override
  public List<SearchHit> search(
      TextQuery request,
      SortedSet<String> changed,
      Function<String, SortedMap<String, List<String>>> texts,
      int limit,
      Predicate<Bytes> filter,
      Runnable pause) {
    var query = new TextQueryBuilder(request);
    var analyzer = TextAnalyzer.of(request.indexed().language());
    try (DirectoryReader current = indexInMemory(analyzer, changed, texts, pause)) {
      var segments = new ArrayList<LiveDocsSearcher.Segment>();
      var readers = new ArrayList<IndexReader>();
      if (index != null) {
        readers.add(index.reader());
        for (LiveTermStatistics each : index.auxiliaryData()) {
          segments.add(new LiveDocsSearcher.Segment(each, each.find(changed)));
        }
      }
      readers.add(current);
      for (LeafReaderContext each : current.leaves()) {
        segments.add(new LiveDocsSearcher.Segment(LiveTermStatistics.of(each.reader())));
      }
      try (var all = new MultiReader(readers.toArray(IndexReader[]::new), false)) {
        var searcher = new LiveDocsSearcher(all, segments, request.indexed().fields(), pause);
        return searcher.topHits(query.build(searcher), limit, filter);
      }
    } catch (IOException e) {
      onDamaged.run();
      throw new IndexBehindException();
    }
  }

  private static DirectoryReader indexInMemory(
      TextAnalyzer analyzer,
      SortedSet<String> changed,
      Function<String, SortedMap<String, List<String>>> texts,
      Runnable pause)
      throws IOException {
    var config = new IndexWriterConfig(analyzer).setCommitOnClose(false);
    try (var writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      int visited = 0;
      for (String id : changed) {
        if (visited++ % 8 == 0) {
          pause.run();
        }
        SortedMap<String, List<String>> current = texts.apply(id);
        if (!current.isEmpty()) {
          writer.addDocument(TextIndex.document(Bytes.utf8(id), current));
        }
      }
      return DirectoryReader.open(writer);
    }
  }

  @Override
  public List<Highlight> excerpts(TextQuery request, SortedMap<String, List<String>> texts) {
    return new Highlighter(request).of(texts);
  }

  @Override
  public List<DocumentUpdate> pendingUpdates() {
    return index == null ? List.of() : index.touched();
  }

  @Override
  public long changes() {
    return index == null ? 0 : index.changes();
  }

  @Override
  public void close() {
    try {
      if (index != null) {
        index.reader().decRef();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
