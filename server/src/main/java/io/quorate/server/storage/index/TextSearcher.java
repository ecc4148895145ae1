package io.quorate.server.storage.index;

import io.quorate.command.Bytes;
import io.quorate.document.IndexBehindException;
import io.quorate.document.SearchHit;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.Touched;
import io.quorate.document.TextQuery;
import io.quorate.proto.v1.Excerpt;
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
 * Searches the words of an index as if it were up to date: documents that have changed since are
 * hidden in it, and indexed in memory for the one search.
 */
final class TextSearcher implements SearchIndex.Words {
  /** That are indexed for one search; with more the search must wait for the index. */
  private static final int MOST_CHARACTERS = 8 << 20;

  private final @Nullable IndexSnapshot<List<LiveTermStatistics>> index;
  private final Runnable damaged;

  /**
   * @param index null = of no document
   * @param damaged told when it could not be read
   */
  TextSearcher(@Nullable IndexSnapshot<List<LiveTermStatistics>> index, Runnable damaged) {
    this.index = index;
    this.damaged = damaged;
  }

  @Override
  public List<SearchHit> search(
      TextQuery wanted,
      SortedSet<String> changed,
      Function<String, SortedMap<String, List<String>>> texts,
      int most,
      Predicate<Bytes> accepts,
      Runnable pause) {
    var query = TextQueryBuilder.of(wanted);
    try (DirectoryReader now = inMemory(wanted.analyzer(), changed, texts, pause)) {
      var segments = new ArrayList<LiveSearcher.Segment>();
      var readers = new ArrayList<IndexReader>();
      if (index != null) {
        readers.add(index.reader());
        for (LiveTermStatistics each : index.companion()) {
          segments.add(new LiveSearcher.Segment(each, each.find(changed)));
        }
      }
      readers.add(now);
      for (LeafReaderContext each : now.leaves()) {
        segments.add(new LiveSearcher.Segment(LiveTermStatistics.of(each.reader())));
      }
      try (var all = new MultiReader(readers.toArray(IndexReader[]::new), false)) {
        return new LiveSearcher(all, segments, pause).best(query, most, accepts);
      }
    } catch (IOException e) {
      damaged.run();
      throw new IndexBehindException();
    }
  }

  private static DirectoryReader inMemory(
      int analyzer,
      SortedSet<String> changed,
      Function<String, SortedMap<String, List<String>>> texts,
      Runnable pause)
      throws IOException {
    var config =
        new IndexWriterConfig(TextAnalyzer.Version.of(analyzer).documents())
            .setCommitOnClose(false);
    try (var writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      long characters = 0;
      for (String id : changed) {
        pause.run();
        SortedMap<String, List<String>> now = texts.apply(id);
        characters += now.values().stream().flatMap(List::stream).mapToLong(String::length).sum();
        if (characters > MOST_CHARACTERS) {
          throw new IndexBehindException();
        }
        if (!now.isEmpty()) {
          writer.addDocument(TextIndex.document(Bytes.utf8(id), now));
        }
      }
      return DirectoryReader.open(writer);
    }
  }

  @Override
  public List<Excerpt> excerpts(TextQuery wanted, SortedMap<String, List<String>> texts) {
    return new Highlighter(wanted).of(texts);
  }

  @Override
  public List<Touched> touched() {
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
