package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.store.StateReader;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;

/**
 * A resumable way to find the documents that may match a filter. Alternative plans advance in turns
 * until one of them finishes, so the cost is within a constant factor of the best plan's without
 * any statistics (Antoshenkov, "Dynamic Query Optimization in Rdb/VMS", 1993). Not thread-safe.
 */
sealed interface QueryPlan {
  /** The work of the first turn, in index entries. It doubles with every turn. */
  int FIRST_TURN = 128;

  int MAX_TURN = 4096;

  /** The least work for which it is worth opening an iterator. */
  int MIN_TURN = 16;

  /** The work of reading a document, relative to that of reading an index entry. */
  int DOCUMENT_COST = 4;

  /** Does about the given amount of work, and returns whether the plan has finished. */
  boolean advance(int work);

  /** Returns whether the plan reads in the order of the query, and can stop after a page. */
  boolean isOrdered();

  /** Returns the scans of the alternatives that have finished, or else have read the least. */
  Stream<Scan> scans();

  default long entries() {
    return scans().mapToLong(scan -> scan.entries).sum();
  }

  /** Runs the plan, and returns false if it needs more than the given number of index entries. */
  default boolean run(int firstTurn, long maxEntries) {
    for (int work = firstTurn; !advance(work); work = Math.min(2 * work, MAX_TURN)) {
      if (entries() > maxEntries) {
        return false;
      }
    }
    return true;
  }

  default String describe() {
    List<String> fields = scans().map(scan -> scan.range.field()).distinct().toList();
    if (fields.isEmpty()) {
      return "empty index range";
    }
    return fields.contains("")
        ? "collection scan"
        : "index scan on " + String.join(" and ", fields);
  }

  /** Reads one key range and counts its entries. Subclasses also read the documents. */
  non-sealed class Scan implements QueryPlan {
    final IndexRange range;

    /** The keys that are still to be read in ascending order. */
    IndexRange forward;

    /** The work that is left of this turn. A debt is carried over to the next turn. */
    int credit;

    private final QueryContext context;
    private long entries;
    private boolean finished;

    Scan(QueryContext context, IndexRange range) {
      this.context = context;
      this.range = range;
      this.forward = range;
    }

    /** Continues reading within the credit, and returns whether the scan has finished. */
    boolean resume() {
      forward = forward.scan(context.state, false, (key, value) -> visit(key, value) && credit > 0);
      return forward.isEmpty();
    }

    /** Handles a record, and returns false to interrupt the scan. */
    boolean visit(Bytes key, StateReader.Value value) {
      countEntry();
      return true;
    }

    void countEntry() {
      context.countIndexEntry();
      entries++;
      credit--;
    }

    @Override
    public boolean advance(int work) {
      credit += Math.max(MIN_TURN, work);
      while (!finished && credit > 0) {
        finished = resume();
      }
      return finished;
    }

    @Override
    public boolean isOrdered() {
      return false;
    }

    @Override
    public Stream<Scan> scans() {
      return Stream.of(this);
    }
  }

  /** Finishes when all of its parts have. They may find the same document more than once. */
  record Union(List<QueryPlan> parts, Queue<QueryPlan> unfinished) implements QueryPlan {
    Union(List<QueryPlan> parts) {
      this(parts, new ArrayDeque<>(parts));
    }

    @Override
    public boolean advance(int work) {
      // Every part does a minimum of work, so advancing all of them could exceed the turn.
      int count = Math.min(unfinished.size(), Math.max(1, work / MIN_TURN));
      for (int i = 0; i < count; i++) {
        QueryPlan part = unfinished.remove();
        if (!part.advance(work / count)) {
          unfinished.add(part);
        }
      }
      return unfinished.isEmpty();
    }

    @Override
    public boolean isOrdered() {
      return parts.stream().allMatch(QueryPlan::isOrdered);
    }

    @Override
    public Stream<Scan> scans() {
      return parts.stream().flatMap(QueryPlan::scans);
    }
  }

  /** Finishes when any alternative has, because each of them finds all matches. */
  final class Race implements QueryPlan {
    private List<QueryPlan> alternatives;

    Race(List<QueryPlan> alternatives) {
      this.alternatives = alternatives;
    }

    @Override
    public boolean advance(int work) {
      for (QueryPlan alternative : alternatives) {
        if (alternative.advance(work / alternatives.size())) {
          alternatives = List.of(alternative);
          return true;
        }
      }
      return false;
    }

    @Override
    public boolean isOrdered() {
      return alternatives.stream().anyMatch(QueryPlan::isOrdered);
    }

    @Override
    public Stream<Scan> scans() {
      return alternatives.stream()
          .map(plan -> plan.scans().toList())
          .min(Comparator.comparingLong(scans -> scans.stream().mapToLong(Scan::entries).sum()))
          .orElseThrow()
          .stream();
    }
  }
}
