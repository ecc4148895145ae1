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
 * Tells which commands of the next entry surely take effect if the entry is committed: only those
 * may be acknowledged before. Nothing refuses a plain put but its session, so the session is judged
 * by the applied state and by all entries on their way. Only touched by the proposer thread.
 */
public final class EarlyAckPolicy {
  /** In place of a sequence: nothing can be said of the session. */
  private static final long UNKNOWN = Long.MAX_VALUE;

  private final BooleanSupplier wanted;
  private final Rooms rooms;

  /** Oldest first. One that failed may be in the log, and stays until a later one is applied. */
  private final List<Ahead> ahead = new ArrayList<>();

  /** The latest of the term's entries: a leader that is not ready stamps an earlier one. */
  private long timeMs;

  /** The applied state's sessions. */
  public interface Rooms {
    SessionCapacity of(long sessionId, long timeMs);
  }

  /** An entry on its way, with the highest sequence of each of its sessions. */
  private static final class Ahead {
    final Map<Long, Long> sequences = new HashMap<>();
    final BooleanSupplier applied;
    int commands;
    boolean changesLimits;

    Ahead(BooleanSupplier applied) {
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
   * @param wanted whether puts are acknowledged before their commit; asked once in each term
   */
  public EarlyAckPolicy(BooleanSupplier wanted, Rooms rooms) {
    this.wanted = wanted;
    this.rooms = rooms;
  }

  static EarlyAckPolicy none() {
    return new EarlyAckPolicy(() -> false, (_, _) -> SessionCapacity.NONE);
  }

  /**
   * This node leads a new term, and has applied all of the earlier ones. Whether it is needed.
   *
   * <p>An entry that was stamped before may have been taken into this term all the same. So no
   * session is judged until a later entry is applied.
   */
  boolean beginTerm() {
    Ahead unseen = new Ahead(() -> false);
    unseen.changesLimits = true;
    ahead.clear();
    ahead.add(unseen);
    timeMs = 0;
    return wanted.getAsBoolean();
  }

  /**
   * The places of those commands. Must be given every entry since {@link #beginTerm}, in order.
   *
   * @param applied whether this entry is known to be
   */
  BitSet certain(Entry entry, BooleanSupplier applied) {
    forgetApplied(); // first: the state that is asked then has them
    timeMs = Math.max(timeMs, entry.timeMs());
    Ahead own = new Ahead(applied);
    int before = ahead.stream().mapToInt(each -> each.commands).sum();
    Map<Long, SessionCapacity> known = new HashMap<>();
    BitSet certain = new BitSet();
    for (ProposedCommand proposed : entry.commands()) {
      long session = proposed.sessionId();
      if (isPlainPut(proposed) && session == 0) {
        certain.set(own.commands);
      } else if (isPlainPut(proposed) && !own.changesLimits) {
        SessionCapacity room = known.computeIfAbsent(session, this::room);
        long last = Math.max(room.lastSequence(), own.sequences.getOrDefault(session, 0L));
        certain.set(
            own.commands, proposed.sequence() > last && before + own.commands < room.puts());
      }
      own.add(proposed);
    }
    ahead.add(own);
    return certain;
  }

  private void forgetApplied() {
    for (int i = ahead.size(); i > 0; i--) {
      if (ahead.get(i - 1).applied.getAsBoolean()) {
        ahead.subList(0, i).clear();
        return;
      }
    }
  }

  private SessionCapacity room(long session) {
    SessionCapacity applied = rooms.of(session, timeMs);
    long last = applied.lastSequence();
    for (Ahead each : ahead) {
      last =
          Math.max(last, each.changesLimits ? UNKNOWN : each.sequences.getOrDefault(session, 0L));
    }
    return new SessionCapacity(last, applied.puts());
  }

  private static boolean isPlainPut(ProposedCommand proposed) {
    return proposed.command() instanceof KvOperation.Put put && put.isPlain();
  }
}
