package io.quorate.server.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.command.Bytes;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.DocumentUpdate;
import io.quorate.document.TextFields;
import io.quorate.engine.StateView;
import io.quorate.store.RecordHasher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.FieldType;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexOptions;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/** The full-text index of a collection, keyed by document ID. */
final class TextIndex extends CollectionIndex<List<LiveTermStatistics>> {
  /**
   * The prefix that turns a metadata field name into the name of the Lucene field for its words.
   */
  static final String WORDS = "text:";

  /**
   * The prefix of the Lucene field for the {@linkplain TextAnalyzer literals} of a metadata field.
   */
  static final String LITERALS = "literal:";

  private static final FieldType LITERAL_TYPE = new FieldType();

  static {
    LITERAL_TYPE.setIndexOptions(IndexOptions.DOCS_AND_FREQS);
    LITERAL_TYPE.setOmitNorms(true);
    LITERAL_TYPE.freeze();
  }

  /** The name of the Lucene field that stores a hash of all indexed text of a document. */
  private static final String HASH_FIELD = "hash";

  private final TextFields texts;
  private List<LiveTermStatistics> statistics = List.of();

  TextIndex(TextFields texts, Path directory) throws IOException {
    super(directory, new IndexWriterConfig(TextAnalyzer.of(texts.language())));
    this.texts = texts;
  }

  static Document document(Bytes id, SortedMap<String, List<String>> texts) {
    Document document = newDocument(id);
    document.add(new BinaryDocValuesField(HASH_FIELD, hash(texts)));
    texts.forEach((name, values) -> {
      for (String text : values) {
        document.add(new TextField(WORDS + name, text, Field.Store.NO));
        document.add(new Field(LITERALS + name, text, LITERAL_TYPE));
      }
    });
    return document;
  }

  @Override
  TextFields content() {
    return texts;
  }

  /**
   * Returns a full-text searcher for the caller's view of the data, or null if the index cannot
   * serve that view. The caller must close the searcher.
   *
   * @param generation a counter that increases whenever a full sync replaces the node's data
   * @param changes the number of changes applied in the caller's view
   */
  SearchIndex.@Nullable TextSnapshot searcher(long generation, long changes) {
    IndexSnapshot<List<LiveTermStatistics>> snapshot = acquireSnapshot(generation, changes);
    return snapshot == null ? null : new TextSearcher(snapshot, this::markDamaged);
  }

  @Override
  List<Bytes> keys(DocumentUpdate document) {
    return List.of(Bytes.utf8(document.id()));
  }

  @Override
  List<Bytes> keys(StateView view, @Nullable Bytes after, int limit) {
    String last = after == null ? null : after.utf8();
    return view.read(state -> texts.ids(state, last, limit)).stream().map(Bytes::utf8).toList();
  }

  @Override
  void reindex(StateView view, Bytes id) throws IOException {
    SortedMap<String, List<String>> current = view.read(state -> texts.texts(state, id.utf8()));
    if (current.isEmpty()) {
      writer.deleteDocuments(term(id));
    } else if (unrefreshedKeys.containsKey(id) || !hash(current).equals(docValue(id, HASH_FIELD))) {
      writer.updateDocument(term(id), document(id, current));
    } else {
      // The index already contains the document's current text, so there is nothing to update.
      return;
    }
    unrefreshedKeys.put(id, !current.isEmpty());
  }

  private static BytesRef hash(SortedMap<String, List<String>> texts) {
    var all = new StringBuilder();
    texts.forEach((name, values) -> {
      all.append(name.length()).append(' ').append(name).append(' ').append(values.size());
      values.forEach(text -> all.append(' ').append(text.length()).append(' ').append(text));
    });
    return new BytesRef(RecordHasher.hash(all.toString().getBytes(UTF_8)).bytes());
  }

  /** Returns the term statistics of each segment, in the reader's order. */
  @Override
  List<LiveTermStatistics> auxiliaryData(DirectoryReader of) {
    statistics =
        of.leaves().stream().map(leaf -> LiveTermStatistics.of(leaf.reader(), statistics)).toList();
    return statistics;
  }
}
