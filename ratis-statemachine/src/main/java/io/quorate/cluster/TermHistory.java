package io.quorate.cluster;

import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import io.quorate.text.Terms;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Which term wrote which entries: for each (epoch, term) the first index. It tells whether a
 * position that somebody was once given is on this log, or was lost with a leader. Immutable.
 */
public final class TermHistory {
  /** Most terms kept; of what is older nothing is known. */
  static final int TERMS = 10_000;

  /**
   * Each epoch begins so many terms further than the one before, so that no term is ever used
   * twice: a log can then be told from that of another epoch by its terms alone.
   */
  public static final long TERMS_OF_AN_EPOCH = Terms.PER_EPOCH;

  private record Start(long epoch, long term, long index) {}

  private final List<Start> starts; // sorted by index, and so by epoch and term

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
                    Keyspace.first(key),
                    Keyspace.second(key),
                    ByteBuffer.wrap(value.bytes().array()).getLong())));
    return new TermHistory(starts);
  }

  /** From 1. */
  public static long epochOf(long term) {
    return 1 + term / TERMS_OF_AN_EPOCH;
  }

  public long epoch() {
    return starts.isEmpty() ? 1 : starts.getLast().epoch;
  }

  /** The log entries with a term in the inclusive range, up to {@code lastIndex}. */
  public record Span(long firstTerm, long lastTerm, long lastIndex) {}

  /**
   * Returns one span for each epoch that contributed to the state, oldest first. The first span
   * also covers the terms that are too old to be kept.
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

  /** With an entry of this term; the same object when the term is known. */
  public TermHistory with(long term, long index) {
    if (!starts.isEmpty() && starts.getLast().term >= term) {
      return this;
    }
    var longer =
        new ArrayList<>(starts.subList(Math.max(0, starts.size() - TERMS + 1), starts.size()));
    longer.add(new Start(epochOf(term), term, index));
    return new TermHistory(longer);
  }

  /** Returns an index up to which no entry of this log comes after the given position. */
  public long lastIndexUpTo(long term, long index) {
    return starts.stream()
        .filter(start -> start.term > term)
        .findFirst()
        .map(later -> Math.clamp(later.index - 1, 0, index))
        .orElse(index);
  }

  /** Adds to the batch what this has and the stored one has not. */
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
   * False when the entry at the index is known to be another one than (epoch, term) wrote: that one
   * was lost. True of positions that this state cannot judge: before the oldest term kept, and
   * beyond what it has applied unless the term is an old one.
   *
   * @param appliedIndex how far this state has come
   */
  public boolean has(long epoch, long term, long index, long appliedIndex) {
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
