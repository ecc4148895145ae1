package io.quorate.server.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.command.Bytes;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.Touched;
import io.quorate.document.TextFields;
import io.quorate.engine.View;
import io.quorate.store.RecordHasher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/** The words of each document, by its id. */
final class TextIndex extends CollectionIndex<List<LiveTermStatistics>> {
  /** Before the name of a metadata field. */
  private static final String TEXT = "text:";

  /** Of all texts of a document. */
  private static final String HASH = "hash";

  private final TextFields texts;
  private List<LiveTermStatistics> counts = List.of();

  TextIndex(TextFields texts, Path folder) throws IOException {
    super(folder, new IndexWriterConfig(TextAnalyzer.Version.of(texts.analyzer()).documents()));
    this.texts = texts;
  }

  static String field(String name) {
    return TEXT + name;
  }

  static Document document(Bytes id, SortedMap<String, List<String>> texts) {
    Document document = keyed(id);
    document.add(new BinaryDocValuesField(HASH, hash(texts)));
    texts.forEach(
        (name, values) ->
            values.forEach(text -> document.add(new TextField(field(name), text, Field.Store.NO))));
    return document;
  }

  @Override
  TextFields content() {
    return texts;
  }

  /** See {@link #open}. */
  SearchIndex.@Nullable Words part(long generation, long changes) {
    IndexSnapshot<List<LiveTermStatistics>> found = open(generation, changes);
    return found == null ? null : new TextSearcher(found, this::damaged);
  }

  @Override
  List<Bytes> keys(Touched document) {
    return List.of(Bytes.utf8(document.id()));
  }

  @Override
  List<Bytes> keys(View view, @Nullable Bytes after, int most) {
    String last = after == null ? null : after.utf8();
    return view.read(state -> texts.ids(state, last, most)).stream().map(Bytes::utf8).toList();
  }

  @Override
  void settle(View view, Bytes id) throws IOException {
    SortedMap<String, List<String>> now = view.read(state -> texts.texts(state, id.utf8()));
    if (now.isEmpty()) {
      writer.deleteDocuments(term(id));
    } else if (fresh.containsKey(id) || !hash(now).equals(found(id, HASH))) {
      writer.updateDocument(term(id), document(id, now));
    } else {
      return; // as after a restart, when all are looked at
    }
    fresh.put(id, !now.isEmpty());
  }

  private static BytesRef hash(SortedMap<String, List<String>> texts) {
    var all = new StringBuilder(); // with lengths, so that no two say the same
    texts.forEach(
        (name, values) -> {
          all.append(name.length()).append(' ').append(name).append(' ').append(values.size());
          values.forEach(text -> all.append(' ').append(text.length()).append(' ').append(text));
        });
    return new BytesRef(RecordHasher.hash(all.toString().getBytes(UTF_8)).bytes());
  }

  /** One for each segment, in their order. */
  @Override
  List<LiveTermStatistics> companion(DirectoryReader of) {
    counts =
        of.leaves().stream().map(leaf -> LiveTermStatistics.of(leaf.reader(), counts)).toList();
    return counts;
  }
}
