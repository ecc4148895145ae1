package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.MetadataPaths;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.StateReader;
import io.quorate.store.WorkBudget;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The metadata fields of a collection that are indexed for full-text search.
 *
 * @param collection the collection number
 * @param language the language of the text, or an empty string for language-neutral analysis
 * @param documents the number of documents in the collection
 */
public record TextFields(
    long collection, String name, List<String> fields, String language, long documents)
    implements IndexedContent {
  /** The version of the text analyzer that new collections record. */
  static final int ANALYZER = 1;

  /** The size that a smaller document counts as, because each one takes time to read and index. */
  private static final int MIN_DOCUMENT_BYTES = 256;

  static TextFields of(StoredCollection collection, StateReader state) {
    return new TextFields(
        collection.number(),
        collection.options().getName(),
        List.copyOf(collection.options().getTextFieldsList()),
        collection.options().getLanguage(),
        collection.documents(state));
  }

  @Override
  public String label() {
    Hash128 fieldsHash =
        RecordHasher.hash(String.join("\0", fields).getBytes(StandardCharsets.UTF_8));
    return "%s-%s-%s-%s"
        .formatted(collection, name, language.isEmpty() ? "words" : language, fieldsHash);
  }

  /** Counts all metadata, because a search without an index has to read it. */
  @Override
  public boolean isAtLeast(StateReader state, long size) {
    long[] bytes = {documents * MIN_DOCUMENT_BYTES};
    if (bytes[0] < size) {
      state.scanPrefix(
          ColumnFamily.DOCUMENT,
          Keyspace.documents(collection),
          (_, value) -> {
            bytes[0] += Math.max(0, value.size() - MIN_DOCUMENT_BYTES);
            return bytes[0] < size;
          });
    }
    return bytes[0] >= size;
  }

  /**
   * Returns the text values of a document by field, omitting fields without text. The map is empty
   * if the document does not exist.
   */
  public SortedMap<String, List<String>> texts(StateReader state, String id) {
    DocumentRecord found =
        DocumentRecord.find(state, Keyspace.documents(collection).concat(Bytes.utf8(id)));
    return found == null
        ? new TreeMap<>()
        : texts(found.fields(MetadataPaths.withRoots(fields), new WorkBudget()));
  }

  SortedMap<String, List<String>> texts(Fields metadata) {
    var texts = new TreeMap<String, List<String>>();
    var paths = new MetadataPaths(metadata);
    for (String field : fields) {
      List<String> found =
          paths.scalars(field).stream().filter(Value::hasText).map(Value::getText).toList();
      if (!found.isEmpty()) {
        texts.put(field, found);
      }
    }
    return texts;
  }

  /**
   * Returns a page of document IDs in order, starting after the given ID, or at the beginning if it
   * is null.
   */
  public List<String> ids(StateReader state, @Nullable String after, int limit) {
    Bytes prefix = Keyspace.documents(collection);
    var ids = new ArrayList<String>();
    state.scan(
        ColumnFamily.DOCUMENT,
        after == null ? prefix : prefix.concat(Bytes.utf8(after + "\0")),
        prefix.prefixEnd(),
        (key, value) -> {
          ids.add(key.from(prefix.size()).utf8());
          return ids.size() < limit;
        });
    return ids;
  }
}
