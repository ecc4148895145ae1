package io.quorate.session;

import io.quorate.command.AppliedCommand;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.StateReader;
import java.util.Objects;
import java.util.Optional;

/** Reads sessions and their recorded results. */
public final class SessionQuery {
  private SessionQuery() {}

  /**
   * Returns the status of a session, or empty if it is unknown, closed, or expired at the given
   * time.
   */
  public static Optional<SessionInfo> get(StateReader state, long sessionId, long timeMs) {
    Session session = Session.load(state, sessionId, new RecordHasher());
    if (session == null || !session.aliveAt(timeMs)) {
      return Optional.empty();
    }
    return Optional.of(
        new SessionInfo(
            session.header.client(),
            session.header.owner(),
            session.acknowledged,
            session.results()));
  }

  /**
   * Returns the response that a retry of the operation would receive, or empty if no outcome is
   * recorded.
   */
  public static Optional<AppliedCommand> recorded(
      StateReader state, long sessionId, long sequence) {
    Session session = Session.load(state, sessionId, new RecordHasher());
    return session == null || sequence <= session.acknowledged || !session.hasResult(sequence)
        ? Optional.empty()
        : Optional.of(
            session
                .result(
                    sequence,
                    0,
                    key -> Objects.requireNonNull(state.get(ColumnFamily.SESSION, key)))
                .toAppliedCommand());
  }

  /**
   * Returns the earliest session expiry time at or after {@code from}, or {@code Long.MAX_VALUE} if
   * there is none.
   */
  public static long nextExpiryMs(StateReader state, long from) {
    long[] next = {Long.MAX_VALUE};
    state.scan(
        ColumnFamily.SESSION,
        Keyspace.sessionExpiry(from, 0),
        Keyspace.SESSION_EXPIRIES.prefixEnd(),
        (key, value) -> {
          next[0] = Keyspace.firstNumber(key);
          return false;
        });
    return next[0];
  }
}
