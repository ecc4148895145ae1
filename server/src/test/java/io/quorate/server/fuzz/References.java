package io.quorate.server.fuzz;

import io.quorate.command.Results;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What the clients have learned from their results, and can refer to in later requests. */
final class References {
  static final List<String> USERS = List.of("alice", "bob", "root");

  private final List<Long> sessions = new ArrayList<>(List.of(1L));
  private final List<Long> leases = new ArrayList<>(List.of(1L));
  private final List<OperationResult> results = new ArrayList<>(List.of(Results.DONE));
  private final Map<Long, Long> sequences = new HashMap<>();
  private final Map<String, String> aliases = new HashMap<>();
  private long fresh = 10;

  long revision;
  long fence;
  long epoch = 1;
  long nextChange = 1;

  void learn(long session, OperationResult result) {
    if (result.getRejected().getCode() == ErrorCode.SESSION_EXPIRED && sessions.size() > 1) {
      sessions.remove(Long.valueOf(session));
    } else if (result.hasSession()) {
      remember(sessions, result.getSession().getSessionId());
    } else if (result.hasLease() && result.getLease().getLeaseId() != 0) {
      remember(leases, result.getLease().getLeaseId());
    }
    Collection collection = result.getCollection().getCollection();
    aliases.values().removeIf(collection.getName()::equals);
    collection.getAliasesList().forEach(alias -> aliases.put(alias, collection.getName()));
    fence = Math.max(fence, result.getCollection().getFence());
    if (!result.hasRejected()) {
      remember(results, result);
    }
  }

  private static <T> void remember(List<T> recent, T value) {
    recent.remove(value);
    recent.addFirst(value);
    if (recent.size() > 4) {
      recent.removeLast();
    }
  }

  /** Returns the latest session for 0, the one before it for 1, and so on. */
  long session(int back) {
    return sessions.get(back % sessions.size());
  }

  Optional<String> collectionOf(String alias) {
    return Optional.ofNullable(aliases.get(alias));
  }

  long lease(int back) {
    return leases.get(back % leases.size());
  }

  OperationResult result(int back) {
    return results.get(back % results.size());
  }

  long nextSequence(long session) {
    return sequences.merge(session, 1L, Long::sum);
  }

  long lastSequence(long session) {
    return sequences.getOrDefault(session, 0L);
  }

  /** Returns a number that was never returned before. */
  long fresh() {
    return ++fresh;
  }
}
