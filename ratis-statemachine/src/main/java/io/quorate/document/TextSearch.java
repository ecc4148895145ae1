package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Highlight;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.store.StateReader;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Executes one full-text search with BM25 scoring. Given the same state, every node returns the
 * same documents and scores: documents missing from the index are read from the state, and term
 * statistics count only documents that still exist.
 */
final class TextSearch implements AutoCloseable {
  /**
   * The maximum number of documents that a full-text search scans directly while the collection's
   * index is unavailable. In a larger collection, the search fails instead.
   */
  private static final int MAX_UNINDEXED_DOCUMENTS = 2_000;

  /**
   * The maximum amount of text to index in memory for one search. Beyond it, the search must wait
   * for the index to catch up.
   */
  private static final int MAX_IN_MEMORY_CHARS = 8 << 20;

  // The heap bytes that Lucene needs per character of text in the worst case, where all terms are
  // distinct. The first constant applies during indexing, and the second to the finished index.
  private static final int INDEXING_BYTES_PER_CHARACTER = 16;
  private static final int INDEX_BYTES_PER_CHARACTER = 4;

  private final StateReader state;
  private final StoredCollection collection;
  private final TextFields texts;
  private final TextQuery query;
  private final QueryContext context;
  private final Runnable pause;
  private final SearchIndex.TextSnapshot index;
  private final SortedSet<String> changed;

  TextSearch(
      QueryContext context, SearchDocuments request, SearchIndexSet indexes, Runnable pause) {
    this.state = context.state;
    this.collection = context.collection;
    this.texts = TextFields.of(collection, state);
    this.query = buildQuery(request);
    this.context = context;
    this.pause = pause;
    IndexWithPendingUpdates<SearchIndex.TextSnapshot> found =
        indexes.textIndex(collection.options().getName(), collection.number());
    if (found != null) {
      this.index = found.index();
      this.changed = found.changed();
    } else if (texts.documents() <= MAX_UNINDEXED_DOCUMENTS) {
      this.index = indexes.emptyTextIndex();
      this.changed = new TreeSet<>(texts.ids(state, null, MAX_UNINDEXED_DOCUMENTS));
    } else {
      throw new IndexBehindException();
    }
  }

  private TextQuery buildQuery(SearchDocuments request) {
    List<String> textFields = collection.options().getTextFieldsList();
    if (textFields.isEmpty()) {
      throw new InvalidCommandException(
          "collection "
              + collection.options().getName()
              + " has no text fields; text fields must be declared when the collection is created");
    }
    for (String field : request.getTextFieldsList()) {
      if (!textFields.contains(field)) {
        throw new InvalidCommandException(
            "\"%s\" is not a text field of collection %s; its text fields are: %s"
                .formatted(field, collection.options().getName(), String.join(", ", textFields)));
      }
    }
    boolean hybrid = request.getVectorCount() > 0;
    if (request.getText().length() > Limits.QUERY_TEXT_CHARS && !hybrid) {
      throw new InvalidCommandException(
          String.format(
              Locale.ROOT,
              "search text has %,d characters; at most %,d are allowed",
              request.getText().length(),
              Limits.QUERY_TEXT_CHARS));
    }
    return new TextQuery(
        texts,
        request
            .getText()
            .substring(0, Math.min(request.getText().length(), Limits.QUERY_TEXT_CHARS)),
        request.getTextFieldsCount() == 0
            ? textFields
            : List.copyOf(new TreeSet<>(request.getTextFieldsList())),
        request.getAllTerms(),
        hybrid);
  }

  /** Returns the best matches, ordered by descending score. */
  List<SearchHit> find(int limit) {
    checkUnindexedText();
    SortedSet<Bytes> matching = new IndexLookup(context).searchCandidates();
    Predicate<Bytes> accepts =
        context.isFiltered
            ? id -> (matching == null || matching.contains(id)) && matches(id)
            : id -> true;
    return index.search(query, changed, this::textsToIndex, limit, accepts, pause);
  }

  /**
   * Fails if too much text is missing from the index. This check precedes any analysis of the text,
   * because a waiting search is retried often, and would take CPU time from the indexer.
   */
  private void checkUnindexedText() {
    long characters = 0;
    pause.run();
    for (String id : changed) {
      characters += length(texts.texts(state, id));
      if (characters > MAX_IN_MEMORY_CHARS) {
        throw new IndexBehindException();
      }
    }
  }

  private static long length(SortedMap<String, List<String>> fields) {
    return fields.values().stream().flatMap(List::stream).mapToLong(String::length).sum();
  }

  /**
   * Reads the text fields of a document that is missing from the full-text index, so that this
   * search can index the document in memory.
   */
  private SortedMap<String, List<String>> textsToIndex(String id) {
    SortedMap<String, List<String>> found = texts.texts(state, id);
    long characters = length(found);
    state.reserveTransient(characters * INDEXING_BYTES_PER_CHARACTER);
    state.retain(characters * INDEX_BYTES_PER_CHARACTER);
    return found;
  }

  private boolean matches(Bytes id) {
    return context.matches(record(id));
  }

  private DocumentRecord record(Bytes id) {
    return collection.record(state, id);
  }

  /** Returns excerpts of a document that highlight the query terms. */
  List<Highlight> excerpts(Bytes id) {
    return index.excerpts(query, texts.texts(state, id.utf8()));
  }

  @Override
  public void close() {
    index.close();
  }
}
