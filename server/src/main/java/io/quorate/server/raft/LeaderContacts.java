package io.quorate.server.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.List;
import java.util.TreeMap;

/**
 * Records when this node last saw each recent leader at work, which is when an outage begins. A
 * leader that never committed an entry has not ended the outage before it, and is left out.
 * Thread-safe.
 */
public final class LeaderContacts {
  private static final int MAX_TERMS = 8;

  /**
   * The last time at which a node saw the leader of a term at work.
   *
   * @param nanos a {@link System#nanoTime} of this node
   * @param ownTerm whether the observer was that leader. Only the leader knows when it lost its
   *     majority, because it keeps sending heartbeats to the remaining followers
   */
  public record Contact(long term, long nanos, boolean ownTerm) {}

  @GuardedBy("this")
  private final TreeMap<Long, Contact> byTerm = new TreeMap<>();

  @GuardedBy("this")
  private final TreeMap<Long, Long> firstNanos = new TreeMap<>();

  @GuardedBy("this")
  private long appendTerm;

  @GuardedBy("this")
  private long firstCommitIndex;

  /**
   * Records a request from the current leader.
   *
   * @param committedInTerm whether the request itself shows that an entry of its term is committed
   */
  public synchronized void onAppend(
      long term, long commitIndex, boolean committedInTerm, long nanos) {
    if (term != appendTerm) {
      appendTerm = term;
      firstCommitIndex = commitIndex;
    }
    if (committedInTerm || commitIndex > firstCommitIndex || byTerm.containsKey(term)) {
      add(new Contact(term, nanos, false));
    }
  }

  /** Records when a majority last responded to this node as a ready leader. */
  public void onLeading(long term, long nanos) {
    add(new Contact(term, nanos, true));
  }

  private synchronized void add(Contact contact) {
    byTerm.put(contact.term(), contact);
    firstNanos.putIfAbsent(contact.term(), contact.nanos());
    if (byTerm.size() > MAX_TERMS) {
      byTerm.pollFirstEntry();
      firstNanos.pollFirstEntry();
    }
  }

  /** Returns the time of the first contact in the same term. */
  public synchronized long firstNanos(Contact last) {
    return firstNanos.getOrDefault(last.term(), last.nanos());
  }

  /** Returns the last contact in each term before the given one, newest first. */
  public synchronized List<Contact> before(long term) {
    return List.copyOf(byTerm.headMap(term, false).descendingMap().values());
  }
}
