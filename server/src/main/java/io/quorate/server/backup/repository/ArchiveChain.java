package io.quorate.server.backup.repository;

import io.quorate.command.TermIndex;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Archived segments that continue the log from a position, without a gap and on one history.
 *
 * <p>The archive of a cluster is a tree. It branches where an in-place restore or a forced
 * promotion discarded entries, possibly in the middle of a segment. Segments may also overlap,
 * because a former leader can still be uploading when its successor starts. A term is never used
 * twice and its entries are consecutive, so the tree follows from the positions in the names.
 *
 * @param start the position that the chain continues, usually that of a backup
 * @param links the segments in replay order. Each may begin before the end of the previous one,
 *     which {@link io.quorate.server.shipping.LogReplayer#apply} allows.
 */
public record ArchiveChain(TermIndex start, List<Link> links) {
  private static final Comparator<SegmentInfo> ORDER =
      Comparator.comparingLong((SegmentInfo segment) -> segment.last().term())
          .thenComparingLong(segment -> segment.previous().index())
          .thenComparingLong(segment -> segment.last().index())
          .thenComparingLong(SegmentInfo::completeUntilMs);

  /**
   * A segment, and how much of it belongs to the chain.
   *
   * @param lastIndex the last index to replay; less than the segment's if the chain branches off or
   *     ends inside the segment
   */
  public record Link(SegmentInfo segment, long lastIndex) {
    /** Returns the position of the last entry to replay. */
    public TermIndex end() {
      return segment.positionAt(lastIndex);
    }

    /** Returns the segment's {@code completeUntilMs}, or 0 if only a part of it is replayed. */
    public long completeUntilMs() {
      return lastIndex == segment.last().index() ? segment.completeUntilMs() : 0;
    }
  }

  public ArchiveChain {
    links = List.copyOf(links);
  }

  /**
   * Returns every chain that starts at a position and cannot be extended, ordered by the term in
   * which it ends. The last chain is therefore the most recent history. The result is never empty:
   * if no segment continues the position, it is one chain without links.
   *
   * @param segments segments of one cluster, in any order
   */
  public static List<ArchiveChain> from(TermIndex start, Collection<SegmentInfo> segments) {
    NavigableMap<Long, Term> terms = new TreeMap<>();
    terms.put(start.term(), new Term(null, start.index()));
    for (SegmentInfo segment : segments.stream().sorted(ORDER).toList()) {
      TermIndex previous = segment.previous();
      Term term = terms.get(segment.last().term());
      Term parent = terms.get(previous.term());
      if (term == null && parent != null && parent.covers(previous.index())) {
        term = new Term(parent, previous.index());
        terms.put(segment.last().term(), term);
        parent.continued |= previous.index() == parent.lastIndex;
      }
      if (term != null) {
        term.extend(segment);
      }
    }
    return terms.values().stream()
        .filter(term -> !term.continued)
        .map(term -> new ArchiveChain(start, term.path()))
        .toList();
  }

  /** Returns the chain from {@code start} to exactly {@code end}, if the segments contain one. */
  public static Optional<ArchiveChain> between(
      TermIndex start, TermIndex end, Collection<SegmentInfo> segments) {
    return from(start, segments).stream()
        .filter(chain -> chain.contains(end))
        .findFirst()
        .map(chain -> chain.upTo(end.index()));
  }

  /** Returns the position that a replay of the whole chain reaches. */
  public TermIndex end() {
    return links.isEmpty() ? start : links.getLast().end();
  }

  /**
   * Returns the time before which every acknowledged write is at or before {@link #end}, in
   * milliseconds since the Unix epoch, or 0 if the chain does not record one.
   */
  public long completeUntilMs() {
    return links.stream().mapToLong(Link::completeUntilMs).max().orElse(0);
  }

  /** Returns the position of an index, or empty if it is before the start or after the end. */
  public Optional<TermIndex> positionAt(long index) {
    if (index <= start.index()) {
      return index == start.index() ? Optional.of(start) : Optional.empty();
    }
    return links.stream()
        .filter(link -> link.lastIndex >= index)
        .findFirst()
        .map(link -> link.segment.positionAt(index));
  }

  /** Returns whether the position is the start of this chain or one of its entries. */
  public boolean contains(TermIndex position) {
    return positionAt(position.index()).equals(Optional.of(position));
  }

  /** Returns the part of this chain that ends at an index, which must not precede the start. */
  public ArchiveChain upTo(long index) {
    return new ArchiveChain(start, truncate(links, start.index(), index));
  }

  private static List<Link> truncate(List<Link> links, long startIndex, long index) {
    List<Link> kept = new ArrayList<>();
    long reached = startIndex;
    for (Link link : links) {
      if (link.lastIndex > index) {
        if (reached < index) {
          kept.add(new Link(link.segment, index));
        }
        break;
      }
      kept.add(link);
      reached = link.lastIndex;
    }
    return kept;
  }

  /** The entries of one term that can be reached from the start. */
  private static final class Term {
    private final @Nullable Term parent;
    private final long previousIndex;
    private final List<Link> links = new ArrayList<>();
    private long lastIndex;
    private long completeUntilMs;

    /** Whether a later term follows the last entry of this one. */
    private boolean continued;

    Term(@Nullable Term parent, long previousIndex) {
      this.parent = parent;
      this.previousIndex = previousIndex;
      this.lastIndex = previousIndex;
    }

    boolean covers(long index) {
      return previousIndex <= index && index <= lastIndex;
    }

    /** Appends a segment if it leaves no gap, and adds entries or a later time. */
    void extend(SegmentInfo segment) {
      long last = segment.last().index();
      boolean isNewer =
          last > lastIndex || (last == lastIndex && segment.completeUntilMs() > completeUntilMs);
      if (segment.previous().index() <= lastIndex && isNewer) {
        links.add(new Link(segment, last));
        lastIndex = last;
        completeUntilMs = segment.completeUntilMs();
      }
    }

    /** Returns the links from the start to the end of this term. */
    List<Link> path() {
      List<List<Link>> parts = new ArrayList<>();
      long end = lastIndex;
      for (Term term = this; term != null; term = term.parent) {
        parts.add(truncate(term.links, term.previousIndex, end));
        end = term.previousIndex;
      }
      return parts.reversed().stream().flatMap(List::stream).toList();
    }
  }
}
