package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.Values;
import io.quorate.proto.v1.Collection;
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
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The metadata fields of a collection whose words are searched for.
 *
 * @param collection its number
 * @param analyzer the version of the text analyzer, from 1
 * @param documents of the collection
 */
public record TextFields(
    long collection, String name, List<String> fields, int analyzer, long documents)
    implements IndexedContent {
  static TextFields of(StoredCollection collection, StateReader state) {
    return new TextFields(
        collection.number(),
        collection.options().getName(),
        List.copyOf(collection.options().getTextsList()),
        analyzerOf(collection.options()),
        collection.documents(state));
  }

  /** Returns the analyzer version of a collection, or 0 if it has no text fields. */
  public static int analyzerOf(Collection collection) {
    // Version 1 is not stored, which keeps the digest of older collections unchanged.
    return collection.getTextsCount() == 0 ? 0 : Math.max(1, collection.getAnalyzer());
  }

  @Override
  public String label() {
    Hash128 all = RecordHasher.hash(String.join("\0", fields).getBytes(StandardCharsets.UTF_8));
    String label = "%d-%s-words-%s".formatted(collection, name, all);
    return analyzer == 1 ? label : label + "-v" + analyzer; // existing indexes keep their directory
  }

  /** Of a document, by field; a field without text is not there. Empty also without document. */
  public SortedMap<String, List<String>> texts(StateReader state, String id) {
    DocumentRecord found =
        DocumentRecord.find(state, Keyspace.documents(collection).plus(Bytes.utf8(id)));
    return found == null
        ? new TreeMap<>()
        : texts(found.fields(Set.copyOf(fields), new WorkBudget()));
  }

  SortedMap<String, List<String>> texts(Fields metadata) {
    var texts = new TreeMap<String, List<String>>();
    for (String field : fields) {
      Value value = Values.find(metadata, field);
      List<String> found =
          value == null
              ? List.of()
              : Values.each(value).stream().filter(Value::hasText).map(Value::getText).toList();
      if (!found.isEmpty()) {
        texts.put(field, found);
      }
    }
    return texts;
  }

  /** The first documents after an id, in their order. */
  public List<String> ids(StateReader state, @Nullable String after, int most) {
    Bytes all = Keyspace.documents(collection);
    var ids = new ArrayList<String>();
    state.scan(
        ColumnFamily.DOCUMENT,
        after == null ? all : all.plus(Bytes.utf8(after + "\0")),
        all.prefixEnd(),
        (key, value) -> {
          ids.add(key.from(all.size()).utf8());
          return ids.size() < most;
        });
    return ids;
  }
}
