package io.quorate.document;

import io.quorate.command.Filter;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.QueryExplanation;
import io.quorate.store.StateReader;
import java.util.function.Supplier;

/** The inputs of one query, count or search, and the work that it has done. Not thread-safe. */
final class QueryContext {
  final StateReader state;
  final StoredCollection collection;
  final Filter filter;
  final boolean isFiltered;

  private final Runnable pause;
  private Supplier<String> plan = () -> "filter on each search candidate";
  private long documents;
  private long indexEntries;
  private int records;

  QueryContext(StateReader state, StoredCollection collection, Fields filter, Runnable pause) {
    this.state = state;
    this.collection = collection;
    this.filter = Filter.of(filter);
    this.isFiltered = filter.getFieldsCount() > 0;
    this.pause = pause;
  }

  /** Counts a document as examined, and returns whether it matches the filter. */
  boolean matches(DocumentRecord document) {
    countDocument();
    return filter.matches(document.fields(state));
  }

  void countDocument() {
    documents++;
    DocumentQuery.pausePeriodically(++records, pause);
  }

  void countIndexEntry() {
    indexEntries++;
    DocumentQuery.pausePeriodically(++records, pause);
  }

  void setPlan(Supplier<String> description) {
    plan = description;
  }

  QueryExplanation explain() {
    return QueryExplanation.newBuilder()
        .setPlan(plan.get())
        .setDocumentsExamined(documents)
        .setIndexEntriesExamined(indexEntries)
        .build();
  }
}
