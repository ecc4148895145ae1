package io.quorate.server.request.write;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;
import io.quorate.session.SessionCapacity;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Decides which commands of a log entry the leader may acknowledge to clients before the entry is
 * committed. A command qualifies only if it is certain to succeed once the entry is committed.
 *
 * <p>An unconditional put can fail only because of its client session, for example if the session
 * has expired or belongs to another user. The policy therefore predicts the state of the session
 * from the applied data and from all log entries that are not applied yet. Used only by the
 * proposer thread.
 */
public final class EarlyAckPolicy {
  /**
   * A placeholder for the sequence number of a client session, used when the leader cannot predict
   * the session's state after the pending log entries are applied.
   */
  private static final long UNKNOWN = Long.MAX_VALUE;

  private final BooleanSupplier enabled;
  private final SessionLookup sessions;

  /**
   * The log entries that were proposed but not yet applied, oldest first. An entry whose proposal
   * failed may still be in the log, so it stays in this list until a later entry is applied.
   */
  private final List<InFlightEntry> inFlight = new ArrayList<>();

  /** The highest timestamp of any log entry in the current Raft term. */
  private long timeMs;

  /**
   * Looks up how many more puts the state machine would accept in a client session. Log entries
   * that are not applied yet are not taken into account.
   */
  public interface SessionLookup {
    SessionCapacity of(long sessionId, long timeMs);
  }

  /**
   * A log entry that was proposed but is not applied yet. Records the highest request sequence
   * number of each client session that has a command in the entry.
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
          proposed.sessionId(), proposed.isPlainPut() ? proposed.sequence() : UNKNOWN, Math::max);
      Operation operation = proposed.operation();
      changesLimits |= proposed.command() instanceof Command.Configure;
      if (OperationInfo.of(operation).scope() == OperationInfo.Scope.SESSION) {
        addSessionOperation(operation);
      }
      // A replay adds results to other sessions.
      changesLimits |= operation.getTransaction().hasReplay();
    }

    private void addSessionOperation(Operation operation) {
      if (operation.hasCloseSession()) {
        sequences.put(operation.getCloseSession().getSessionId(), UNKNOWN);
      } else if (operation.hasResolve()) {
        sequences.put(operation.getResolve().getSessionId(), UNKNOWN);
      } else {
        // Opening a session affects no other one. Assume that any other operation does.
        changesLimits |= !operation.hasOpenSession();
      }
    }
  }

  /**
   * Creates the policy that decides which puts the leader may acknowledge to clients before they
   * are committed.
   *
   * @param enabled returns whether such early acknowledgment is allowed at all; evaluated once per
   *     Raft term
   */
  public EarlyAckPolicy(BooleanSupplier enabled, SessionLookup sessions) {
    this.enabled = enabled;
    this.sessions = sessions;
  }

  public static EarlyAckPolicy none() {
    return new EarlyAckPolicy(() -> false, (_, _) -> SessionCapacity.NONE);
  }

  /**
   * Resets the policy for a new Raft term, and returns whether the leader may acknowledge puts
   * before they are committed. Called once the leader has applied all log entries of earlier terms.
   *
   * <p>An entry that was built before this call may still be appended in the new term, and may
   * change client sessions without the policy's knowledge. Puts that use a session are therefore
   * not acknowledged early until a later entry has been applied.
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
    // Forget the pending log entries that have been applied by now. This must happen before client
    // sessions are looked up, so that the lookups include the effects of those entries.
    removeApplied();
    timeMs = Math.max(timeMs, entry.timeMs());
    InFlightEntry current = new InFlightEntry(applied);
    int commandsInFlight = inFlight.stream().mapToInt(earlier -> earlier.commands).sum();
    Map<Long, SessionCapacity> capacities = new HashMap<>();
    BitSet eligible = new BitSet();
    for (ProposedCommand proposed : entry.commands()) {
      long session = proposed.sessionId();
      if (proposed.isPlainPut() && session == 0) {
        eligible.set(current.commands);
      } else if (proposed.isPlainPut() && !current.changesLimits) {
        SessionCapacity capacity = capacities.computeIfAbsent(session, this::remainingCapacity);
        long last = Math.max(capacity.lastSequence(), current.sequences.getOrDefault(session, 0L));
        eligible.set(
            current.commands,
            proposed.requester().mayUse(capacity.owner())
                && proposed.sequence() > last
                && commandsInFlight + current.commands < capacity.puts());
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
    return new SessionCapacity(last, applied.puts(), applied.owner());
  }
}
