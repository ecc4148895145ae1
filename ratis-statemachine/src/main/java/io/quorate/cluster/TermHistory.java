package io.quorate.cluster;

import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import io.quorate.text.TermFormat;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Records the first log index of each (epoch, term) pair. The history determines whether a log
 * position that was returned to a client is still part of this log or was lost in a leader change.
 * Immutable.
 */
public final class TermHistory {
  /**
   * The maximum number of Raft terms whose first log index is remembered. Older terms are
   * forgotten.
   */
  static final int MAX_TERMS = 10_000;

  /**
   * The number of Raft terms reserved for each epoch (the tenure of a primary). No term is used in
   * two epochs, so the term of a log entry also identifies its epoch.
   */
  public static final long TERMS_PER_EPOCH = TermFormat.PER_EPOCH;

  private record Start(long epoch, long term, long index) {}

  /** The start of each term, sorted by log index and therefore also by epoch and term. */
  private final List<Start> starts;

  private TermHistory(List<Start> starts) {
    this.starts = starts;
  }

  public static TermHistory load(StateReader state) {
    var starts = new ArrayList<Start>();
    state.scanPrefix(
        ColumnFamily.CLUSTER,
        Keyspace.TERMS,
        (key, value) ->
            starts.add(
                new Start(
                    Keyspace.firstNumber(key),
                    Keyspace.secondNumber(key),
                    ByteBuffer.wrap(value.bytes().array()).getLong())));
    return new TermHistory(starts);
  }

  /** Returns the epoch (the tenure of a primary) that a Raft term belongs to. Epochs start at 1. */
  public static long epochOf(long term) {
    return 1 + term / TERMS_PER_EPOCH;
  }

  public long epoch() {
    return starts.isEmpty() ? 1 : starts.getLast().epoch;
  }

  /** Returns the term of an applied entry, or 0 if the entry is older than this history. */
  public long termAt(long index) {
    return starts.reversed().stream()
        .filter(start -> start.index <= index)
        .mapToLong(Start::term)
        .findFirst()
        .orElse(0);
  }

  /**
   * A range of log entries: those with a term from {@code firstTerm} to {@code lastTerm} inclusive
   * and an index up to {@code lastIndex}.
   */
  public record Span(long firstTerm, long lastTerm, long lastIndex) {}

  /**
   * Returns the range of applied log entries for each epoch (the tenure of a primary), oldest
   * first. The first range also covers older terms that have been dropped from this history.
   */
  public List<Span> spans(TermIndex applied) {
    var spans = new ArrayList<Span>();
    long epoch = 1;
    long firstTerm = 0;
    long lastTerm = starts.isEmpty() ? 0 : starts.getFirst().term - 1;
    for (Start start : starts) {
      if (start.epoch != epoch) {
        spans.add(new Span(firstTerm, lastTerm, start.index - 1));
        epoch = start.epoch;
        firstTerm = start.term;
      }
      lastTerm = start.term;
    }
    spans.add(new Span(firstTerm, applied.term(), applied.index()));
    return spans;
  }

  /**
   * Returns a history that includes an entry with the given term and index, or this instance if the
   * term is not new.
   */
  public TermHistory with(long term, long index) {
    if (!starts.isEmpty() && starts.getLast().term >= term) {
      return this;
    }
    var extended =
        new ArrayList<>(starts.subList(Math.max(0, starts.size() - MAX_TERMS + 1), starts.size()));
    extended.add(new Start(epochOf(term), term, index));
    return new TermHistory(extended);
  }

  /**
   * Returns the index of the last log entry whose Raft term is at most {@code term}. The result is
   * capped at {@code index}.
   */
  public long lastIndexUpTo(long term, long index) {
    return starts.stream()
        .filter(start -> start.term > term)
        .findFirst()
        .map(later -> Math.clamp(later.index - 1, 0, index))
        .orElse(index);
  }

  /**
   * Persists this term history by adding to the batch only its differences from the previously
   * {@code stored} history.
   */
  public void store(TermHistory stored, Batch batch) {
    if (this == stored) {
      return;
    }
    for (Start start : starts) {
      if (stored.starts.isEmpty() || start.index > stored.starts.getLast().index) {
        Bytes first = Bytes.wrap(ByteBuffer.allocate(8).putLong(start.index).array());
        batch.put(ColumnFamily.CLUSTER, Keyspace.term(start.epoch, start.term), first);
      }
    }
    for (Start start : stored.starts) {
      if (start.index >= starts.getFirst().index) {
        break;
      }
      batch.delete(ColumnFamily.CLUSTER, Keyspace.term(start.epoch, start.term));
    }
  }

  /**
   * Returns false if the entry written at the given epoch, term and index is known to have been
   * lost in a leader change, and true otherwise.
   *
   * <p>The result is also true in two cases that cannot be checked. Either the entry is older than
   * the oldest retained term, or its index has not been applied yet and no later term has begun.
   *
   * @param appliedIndex the index of the last applied entry
   */
  public boolean mayContain(long epoch, long term, long index, long appliedIndex) {
    if (starts.isEmpty()) {
      return true;
    }
    Start last = starts.getLast();
    if (index > appliedIndex) {
      return epoch > last.epoch || (epoch == last.epoch && term >= last.term);
    }
    for (Start start : starts.reversed()) {
      if (start.index <= index) {
        return start.epoch == epoch && start.term == term;
      }
    }
    return epoch < starts.getFirst().epoch || term <= starts.getFirst().term;
  }
}
