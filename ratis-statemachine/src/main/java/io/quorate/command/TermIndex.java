package io.quorate.command;

import io.quorate.text.TermFormat;

/**
 * A position in the Raft log: the term of the leader that wrote an entry, and the entry's index.
 * Indexes start at 0; -1 is the position before the first entry. The component names are stored as
 * JSON field names and must not change.
 */
public record TermIndex(long term, long index) implements Comparable<TermIndex> {
  public static final TermIndex NONE = new TermIndex(0, -1);

  @Override
  public int compareTo(TermIndex other) {
    int byTerm = Long.compare(term, other.term);
    return byTerm != 0 ? byTerm : Long.compare(index, other.index);
  }

  @Override
  public String toString() {
    return TermFormat.format(term) + ", index " + index;
  }
}
