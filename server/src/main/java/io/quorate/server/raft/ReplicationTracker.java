package io.quorate.server.raft;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/**
 * Tracks, on the leader, how much of the log each other member has fsynced (its match index) and
 * applied. Unlike the Ratis watch API, it includes learners. Writes wait here until their write
 * concern is met.
 *
 * <p>A match index never decreases within a term, and all progress is reset when this node becomes
 * leader in a new term. Thread-safe: the state is guarded by {@code this}, and waiters are
 * completed on the executor.
 */
public final class ReplicationTracker {
  private final Executor executor;
  private final Map<String, Member> members = new HashMap<>();
  private final List<Waiter> waiters = new ArrayList<>();
  private long term = -1;
  private volatile Runnable advanceListener = () -> {};
  private volatile Runnable applyWaiterListener = () -> {};

  public ReplicationTracker(Executor executor) {
    this.executor = executor;
  }

  /**
   * Sets the listener that runs whenever a member's match index advances. The listener must not
   * block.
   */
  public void onAdvance(Runnable listener) {
    advanceListener = listener;
  }

  /**
   * Sets the listener that runs when a caller starts to wait for members to apply an entry. The
   * listener must not block.
   */
  public void onApplyWaiter(Runnable listener) {
    applyWaiterListener = listener;
  }

  /**
   * The replication progress of one follower, as observed by the leader thread that sends log
   * entries to it.
   */
  public static final class Member {
    private final String peer;
    private long fsynced = -1;
    private long applied = -1;
    private long lastReplyNanos;
    private boolean replied;
    private volatile boolean backlogged;
    private volatile Runnable wake = () -> {};
    private volatile Runnable expediteCommit = () -> {};

    /** Returns whether the follower has reported that it is far behind in applying entries. */
    public boolean isBacklogged() {
      return backlogged;
    }

    /** Sets the callback that wakes the leader thread that replicates the log to this follower. */
    public void setWakeCallback(Runnable appender) {
      wake = appender;
    }

    /** Sets the callback that sends the commit index to this follower without the usual delay. */
    public void setExpediteCallback(Runnable appender) {
      expediteCommit = appender;
    }

    private Member(String peer) {
      this.peer = peer;
    }
  }

  private record Waiter(
      long index,
      boolean waitsForApply,
      Predicate<Set<String>> enough,
      CompletableFuture<Set<String>> future) {}

  public synchronized Member onFollowerAdded(long newTerm, String peer) {
    if (newTerm != term) {
      term = newTerm;
      members.clear();
    }
    Member member = new Member(peer);
    members.put(peer, member);
    return member;
  }

  public void onReply(Member member, long index) {
    List<Runnable> completions = List.of();
    boolean hasAdvanced;
    synchronized (this) {
      if (members.get(member.peer) != member) {
        return;
      }
      member.lastReplyNanos = System.nanoTime();
      member.replied = true;
      hasAdvanced = index > member.fsynced;
      if (hasAdvanced) {
        member.fsynced = index;
        completions = takeSatisfiedWaiters(false);
      }
    }
    completions.forEach(executor::execute);
    if (hasAdvanced) {
      advanceListener.run();
    }
  }

  /**
   * Wakes the leader's replication threads (one per follower), so that each checks whether it has
   * an update to send.
   */
  public void wakeAppenders() {
    List<Member> all;
    synchronized (this) {
      all = List.copyOf(members.values());
    }
    all.forEach(member -> member.wake.run());
  }

  /** Has the commit index sent to a member at once, because a client waits for it there. */
  public void expediteCommit(String peer) {
    Member member;
    synchronized (this) {
      member = members.get(peer);
    }
    if (member != null) {
      member.expediteCommit.run();
    }
  }

  public synchronized void setBacklogged(String peer, boolean backlogged) {
    Member member = members.get(peer);
    if (member != null) {
      member.backlogged = backlogged;
    }
  }

  /** Records the applied index that a member reported. */
  public void onApplied(String peer, long index) {
    List<Runnable> completions;
    synchronized (this) {
      Member member = members.get(peer);
      if (member == null || index <= member.applied) {
        return;
      }
      member.applied = index;
      completions = takeSatisfiedWaiters(true);
    }
    completions.forEach(executor::execute);
  }

  private List<Runnable> takeSatisfiedWaiters(boolean applied) {
    List<Runnable> completions = new ArrayList<>();
    for (Iterator<Waiter> i = waiters.iterator(); i.hasNext(); ) {
      Waiter waiter = i.next();
      if (waiter.future.isDone()) {
        i.remove();
      } else if (waiter.waitsForApply == applied) {
        Set<String> memberIds = membersWith(waiter.index, applied);
        if (waiter.enough.test(memberIds)) {
          i.remove();
          completions.add(() -> waiter.future.complete(memberIds));
        }
      }
    }
    return completions;
  }

  /**
   * Returns the sorted ids of the other members that are known to have persisted the entry or, if
   * {@code applied} is true, to have applied it.
   */
  public synchronized Set<String> membersWith(long index, boolean applied) {
    Set<String> memberIds = new TreeSet<>();
    members.forEach((peer, member) -> {
      if ((applied ? member.applied : member.fsynced) >= index) {
        memberIds.add(peer);
      }
    });
    return memberIds;
  }

  /**
   * Returns a future that completes with the members that have persisted (or applied) the entry,
   * once they satisfy {@code enough}. The future never fails, so the caller must add a timeout.
   */
  public CompletableFuture<Set<String>> await(
      long index, boolean applied, Predicate<Set<String>> enough) {
    Waiter waiter;
    synchronized (this) {
      Set<String> memberIds = membersWith(index, applied);
      if (enough.test(memberIds)) {
        return CompletableFuture.completedFuture(memberIds);
      }
      waiter = new Waiter(index, applied, enough, new CompletableFuture<>());
      if (!waiters.isEmpty() && waiters.getFirst().future.isDone()) {
        // While no member makes progress, nothing else removes the waiters that have timed out.
        waiters.removeIf(other -> other.future.isDone());
      }
      waiters.add(waiter);
    }
    if (applied) {
      applyWaiterListener.run();
    }
    return waiter.future;
  }

  /** Returns whether any caller is waiting for members to apply an entry. */
  public synchronized boolean hasApplyWaiters() {
    for (Waiter waiter : waiters) {
      if (waiter.waitsForApply && !waiter.future.isDone()) {
        return true;
      }
    }
    return false;
  }

  public synchronized long matchIndex(String peer) {
    Member member = members.get(peer);
    return member == null ? -1 : member.fsynced;
  }

  public synchronized Optional<Duration> sinceLastReply(String peer) {
    Member member = members.get(peer);
    return member == null || !member.replied
        ? Optional.empty()
        : Optional.of(Duration.ofNanos(System.nanoTime() - member.lastReplyNanos));
  }
}
