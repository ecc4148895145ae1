package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.Filter;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Excerpt;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.store.StateReader;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The documents that have some words best (BM25). Of one state every node finds the same ones with
 * the same scores: what its index lacks is read from the state, and words are counted in documents
 * that exist.
 */
final class TextSearch implements AutoCloseable {
  /** With fewer documents a search reads them all if there is no index. */
  private static final int FEW = 2_000;

  // The heap that Lucene needs while it indexes a document of distinct words, and afterwards.
  private static final int INDEXING_BYTES_PER_CHARACTER = 16;
  private static final int INDEX_BYTES_PER_CHARACTER = 4;

  private final StateReader state;
  private final StoredCollection collection;
  private final TextFields texts;
  private final TextQuery wanted;
  private final Filter filter;
  private final boolean isFiltered;
  private final Runnable pause;
  private final SearchIndex.Words index;
  private final SortedSet<String> changed;

  TextSearch(
      StateReader state,
      StoredCollection collection,
      SearchDocuments request,
      Indexes indexes,
      Runnable pause) {
    this.state = state;
    this.collection = collection;
    this.texts = TextFields.of(collection, state);
    this.wanted = wanted(request);
    this.filter = Filter.of(request.getFilter());
    this.isFiltered = request.getFilter().getFieldsCount() > 0;
    this.pause = pause;
    IndexWithChanges<SearchIndex.Words> found =
        indexes.words(collection.options().getName(), collection.number());
    if (found != null) {
      this.index = found.index();
      this.changed = found.changed();
    } else if (texts.documents() <= FEW) {
      this.index = indexes.noWords();
      this.changed = new TreeSet<>(texts.ids(state, null, FEW));
    } else {
      throw new IndexBehindException();
    }
  }

  private TextQuery wanted(SearchDocuments request) {
    List<String> all = collection.options().getTextsList();
    if (all.isEmpty()) {
      throw new InvalidCommandException(
          "collection "
              + collection.options().getName()
              + " has no text fields, which are named when it is created");
    }
    for (String field : request.getTextFieldsList()) {
      if (!all.contains(field)) {
        throw new InvalidCommandException(
            "\"%s\" is no text field of collection %s; these are: %s"
                .formatted(field, collection.options().getName(), String.join(", ", all)));
      }
    }
    boolean hybrid = request.getVectorCount() > 0;
    if (request.getText().length() > Limits.WORDING && !hybrid) {
      throw new InvalidCommandException(
          "a search for %,d characters of text; at most %,d are allowed"
              .formatted(request.getText().length(), Limits.WORDING));
    }
    return new TextQuery(
        request.getText().substring(0, Math.min(request.getText().length(), Limits.WORDING)),
        request.getTextFieldsCount() == 0
            ? all
            : List.copyOf(new TreeSet<>(request.getTextFieldsList())),
        request.getAllWords(),
        texts.analyzer(),
        hybrid);
  }

  /** Best first. */
  List<SearchHit> find(int most) {
    SortedSet<Bytes> matching = new FieldIndex(collection).find(state, filter);
    Predicate<Bytes> accepts =
        isFiltered ? id -> (matching == null || matching.contains(id)) && matches(id) : id -> true;
    return index.search(wanted, changed, this::textsToIndex, most, accepts, pause);
  }

  /** Reads the texts of a document that this search indexes in memory. */
  private SortedMap<String, List<String>> textsToIndex(String id) {
    SortedMap<String, List<String>> found = texts.texts(state, id);
    long characters = found.values().stream().flatMap(List::stream).mapToLong(String::length).sum();
    state.useBriefly(characters * INDEXING_BYTES_PER_CHARACTER);
    state.retain(characters * INDEX_BYTES_PER_CHARACTER);
    return found;
  }

  private boolean matches(Bytes id) {
    return filter.matches(record(id).fields(state));
  }

  private DocumentRecord record(Bytes id) {
    return collection.record(state, id);
  }

  /** Where the words are in a document. */
  List<Excerpt> excerpts(Bytes id) {
    return index.excerpts(wanted, texts.texts(state, id.utf8()));
  }

  @Override
  public void close() {
    index.close();
  }
}
