package io.quorate.server.request.write;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.KvOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.command.SessionOperation;
import io.quorate.session.SessionCapacity;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Decides which commands of a log entry may be acknowledged before the entry is committed. A
 * command qualifies only if it is certain to take effect once the entry is committed.
 *
 * <p>An unconditional put can be rejected only because of its session, so the policy checks the
 * session against the applied state and all entries in flight. Used only by the proposer thread.
 */
public final class EarlyAckPolicy {
  /** A sentinel sequence number for a session whose state cannot be predicted. */
  private static final long UNKNOWN = Long.MAX_VALUE;

  private final BooleanSupplier enabled;
  private final SessionLookup sessions;

  /**
   * The log entries that were proposed but not yet applied, oldest first. An entry whose proposal
   * failed may still be in the log, so it stays in this list until a later entry is applied.
   */
  private final List<InFlightEntry> inFlight = new ArrayList<>();

  /**
   * The highest timestamp of any log entry in this term. This is not always the last entry's
   * timestamp, because a new leader that is not ready yet stamps its entries with an earlier time.
   */
  private long timeMs;

  /** Looks up how many more puts a client session can accept, according to the applied state. */
  public interface SessionLookup {
    SessionCapacity of(long sessionId, long timeMs);
  }

  /**
   * An entry that was proposed but not yet applied, with the highest sequence number of each
   * session in it.
   */
  private static final class InFlightEntry {
    final Map<Long, Long> sequences = new HashMap<>();
    final BooleanSupplier applied;
    int commands;
    boolean changesLimits;

    InFlightEntry(BooleanSupplier applied) {
      this.applied = applied;
    }

    void add(ProposedCommand proposed) {
      commands++;
      sequences.merge(
          proposed.sessionId(), isPlainPut(proposed) ? proposed.sequence() : UNKNOWN, Math::max);
      switch (proposed.command()) {
        case SessionOperation.Close close -> sequences.put(close.sessionId(), UNKNOWN);
        case SessionOperation.Resolve resolve -> sequences.put(resolve.sessionId(), UNKNOWN);
        case Command.Configure _ -> changesLimits = true;
        default -> {}
      }
    }
  }

  /**
   * Creates a policy.
   *
   * @param enabled returns whether puts are acknowledged before they are committed; evaluated once
   *     per term
   */
  public EarlyAckPolicy(BooleanSupplier enabled, SessionLookup sessions) {
    this.enabled = enabled;
    this.sessions = sessions;
  }

  static EarlyAckPolicy none() {
    return new EarlyAckPolicy(() -> false, (_, _) -> SessionCapacity.NONE);
  }

  /**
   * Resets the policy for a new term, and returns whether puts may be acknowledged before they are
   * committed. Called once the leader has applied all entries of earlier terms.
   *
   * <p>An entry that was built before this call may still have been appended in the new term
   * without the policy seeing it. Puts that use a session are therefore not acknowledged early
   * until a later entry has been applied.
   */
  boolean beginTerm() {
    InFlightEntry unseen = new InFlightEntry(() -> false);
    unseen.changesLimits = true;
    inFlight.clear();
    inFlight.add(unseen);
    timeMs = 0;
    return enabled.getAsBoolean();
  }

  /**
   * Returns the positions of the commands in the entry that may be acknowledged before it is
   * committed. Must be called for every entry since {@link #beginTerm}, in order.
   *
   * @param applied a check of whether this entry is known to have been applied
   */
  BitSet eligibleCommands(Entry entry, BooleanSupplier applied) {
    // Drop the applied entries before looking up sessions, so that the lookups reflect those
    // entries.
    removeApplied();
    timeMs = Math.max(timeMs, entry.timeMs());
    InFlightEntry current = new InFlightEntry(applied);
    int commandsInFlight = inFlight.stream().mapToInt(earlier -> earlier.commands).sum();
    Map<Long, SessionCapacity> capacities = new HashMap<>();
    BitSet eligible = new BitSet();
    for (ProposedCommand proposed : entry.commands()) {
      long session = proposed.sessionId();
      if (isPlainPut(proposed) && session == 0) {
        eligible.set(current.commands);
      } else if (isPlainPut(proposed) && !current.changesLimits) {
        SessionCapacity capacity = capacities.computeIfAbsent(session, this::remainingCapacity);
        long last = Math.max(capacity.lastSequence(), current.sequences.getOrDefault(session, 0L));
        eligible.set(
            current.commands,
            proposed.sequence() > last && commandsInFlight + current.commands < capacity.puts());
      }
      current.add(proposed);
    }
    inFlight.add(current);
    return eligible;
  }

  private void removeApplied() {
    for (int i = inFlight.size(); i > 0; i--) {
      if (inFlight.get(i - 1).applied.getAsBoolean()) {
        inFlight.subList(0, i).clear();
        return;
      }
    }
  }

  private SessionCapacity remainingCapacity(long session) {
    SessionCapacity applied = sessions.of(session, timeMs);
    long last = applied.lastSequence();
    for (InFlightEntry earlier : inFlight) {
      last =
          Math.max(
              last, earlier.changesLimits ? UNKNOWN : earlier.sequences.getOrDefault(session, 0L));
    }
    return new SessionCapacity(last, applied.puts());
  }

  private static boolean isPlainPut(ProposedCommand proposed) {
    return proposed.command() instanceof KvOperation.Put put && put.isPlain();
  }
}
