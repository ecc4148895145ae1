package io.quorate.engine;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Compare;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Entry;
import io.quorate.command.KeyValue;
import io.quorate.command.KvOperation;
import io.quorate.command.LeaseOperation;
import io.quorate.command.Precondition;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Result;
import io.quorate.command.SessionOperation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A minimal in-memory reference model of the engine. Its rejections have no message text. */
final class Model {
  final long sessionTtlMs;
  final int sessionMaxResults;

  TreeMap<Bytes, KeyValue> keys = new TreeMap<>();
  final TreeMap<Long, Lease> leases = new TreeMap<>();
  final TreeMap<Long, Session> sessions = new TreeMap<>();

  /** The last revision. */
  long revision = 1;

  /** Whether the current operation has written or deleted a key. */
  private boolean changed;

  long index;

  long timeMs;

  static final class Lease {
    final long ttlMs;
    long expiresMs;
    boolean ending;

    Lease(long ttlMs, long expiresMs) {
      this.ttlMs = ttlMs;
      this.expiresMs = expiresMs;
    }
  }

  static final class Session {
    long expiresMs;
    long acknowledged;
    boolean ended;
    final TreeMap<Long, AppliedCommand> results = new TreeMap<>();
    final TreeSet<Long> tombstones = new TreeSet<>();

    /**
     * A session's operation sequence numbers, grouped by the record that stores their results. The
     * results in a group are discarded together. The map key is the log index, or a negative number
     * if the record holds a single result.
     */
    final TreeMap<Long, TreeSet<Long>> resultGroups = new TreeMap<>();

    int retainedResults() {
      return resultGroups.values().stream().mapToInt(TreeSet::size).sum();
    }

    void addToGroup(long index, long sequence) {
      resultGroups.computeIfAbsent(index, each -> new TreeSet<>()).add(sequence);
    }

    void addOwnGroup(long sequence) {
      addToGroup(-1 - sequence, sequence);
    }

    void discardAcknowledged(long index) {
      resultGroups
          .entrySet()
          .removeIf(each -> each.getKey() != index && each.getValue().last() <= acknowledged);
    }
  }

  Model(long sessionTtlMs, int sessionMaxResults) {
    this.sessionTtlMs = sessionTtlMs;
    this.sessionMaxResults = sessionMaxResults;
  }

  List<AppliedCommand> apply(long atIndex, Entry entry) {
    index = atIndex;

    long elapsedMs = entry.timeMs() - timeMs;
    timeMs = entry.timeMs();
    keys.replaceAll((key, record) -> current(record, elapsedMs));
    var results = new ArrayList<AppliedCommand>();
    for (int i = 0; i < entry.commands().size(); i++) {
      results.add(apply(entry.commands().get(i), i));
    }
    return results;
  }

  private AppliedCommand apply(ProposedCommand proposed, int ordinal) {
    Session session = sessions.get(proposed.sessionId());
    if (proposed.sessionId() == 0) {
      return run(proposed, ordinal);
    }
    if (session == null || !alive(session)) {
      return new AppliedCommand(rejected(Result.Reason.SESSION_EXPIRED), index, false);
    }
    if (session.expiresMs - timeMs < sessionTtlMs) {
      session.expiresMs = timeMs + sessionTtlMs + sessionTtlMs / 16;
    }
    session.acknowledged = Math.max(session.acknowledged, proposed.acknowledged());
    session.discardAcknowledged(index);
    long sequence = proposed.sequence();
    if (sequence <= session.acknowledged) {
      return new AppliedCommand(rejected(Result.Reason.STALE_SEQUENCE), index, false);
    }
    AppliedCommand before = session.results.get(sequence);
    if (before != null) {
      return new AppliedCommand(before.result(), before.index(), true, before.revision());
    }
    if (session.tombstones.contains(sequence)) {
      return new AppliedCommand(rejected(Result.Reason.ABANDONED), -1, false);
    }
    if (session.retainedResults() >= sessionMaxResults) {
      return new AppliedCommand(rejected(Result.Reason.OVERLOADED), index, false);
    }
    AppliedCommand applied = run(proposed, ordinal);
    if (!session.ended) {
      session.results.put(sequence, applied);
      session.addToGroup(index, sequence);
    }
    return applied;
  }

  /** Returns a record as a read reports it after some time has passed. */
  private static KeyValue current(KeyValue record, long elapsedMs) {
    return new KeyValue(
        record.key(),
        record.value(),
        record.version(),
        record.leaseId(),
        record.revision(),
        record.createRevision(),
        record.hasTtl() ? record.ttlMs() - elapsedMs : KeyValue.NO_TTL);
  }

  private AppliedCommand run(ProposedCommand proposed, int ordinal) {
    int keysBefore = keys.size();
    expireKeysOf(proposed.command());
    if (keys.size() < keysBefore) {
      revision++;
    }
    changed = false;
    Result result = execute(proposed, ordinal);
    boolean hasRevision = changed && !(result instanceof Result.Rejected);
    return new AppliedCommand(result, index, false, hasRevision ? ++revision : 0);
  }

  /** Removes the expired keys that a command, or a step of a transaction, is about to use. */
  private void expireKeysOf(Object operation) {
    switch (operation) {
      case KvOperation.Put put -> expireIfDue(put.key());
      case KvOperation.Delete delete -> expireIfDue(delete.key());
      case KvOperation.Get get -> expireIfDue(get.key());
      case KvOperation.Transaction transaction -> {
        boolean succeeded = true;
        for (Compare compare : transaction.compares()) {
          if (succeeded) {
            expireIfDue(compare.key());
            succeeded = isSatisfied(compare);
          }
        }
        (succeeded ? transaction.then() : transaction.otherwise()).forEach(this::expireKeysOf);
      }
      default -> {}
    }
  }

  private void expireIfDue(Bytes key) {
    keys.computeIfPresent(key, (_, record) -> record.ttlMs() <= 0 ? null : record);
  }

  private Result expireKeys(int limit) {
    List<KeyValue> due =
        keys.values().stream()
            .filter(record -> record.ttlMs() <= 0)
            .sorted(Comparator.comparingLong(KeyValue::ttlMs))
            .limit(limit)
            .toList();
    changed = keys.values().removeAll(due);
    return new Result.Done();
  }

  private static Result preconditionFailed(@Nullable KeyValue old) {
    return old == null
        ? rejected(Result.Reason.PRECONDITION_FAILED)
        : new Result.Rejected(Result.Reason.PRECONDITION_FAILED, "", old.version(), old.revision());
  }

  private boolean alive(Session session) {
    return !session.ended && session.expiresMs > timeMs;
  }

  private static Result rejected(Result.Reason reason) {
    return new Result.Rejected(reason, "", 0);
  }

  private Result execute(ProposedCommand proposed, int ordinal) {
    long derived = index * 4096 + ordinal;
    return switch (proposed.command()) {
      case KvOperation.Put put -> put(put);
      case KvOperation.Delete delete -> delete(delete);
      case KvOperation.DeleteRange range -> range(range);
      case KvOperation.Transaction transaction -> transaction(transaction);
      case LeaseOperation.Grant grant -> {
        long id = grant.leaseId() == 0 ? derived : grant.leaseId();
        if (leases.containsKey(id)) {
          yield rejected(Result.Reason.ALREADY_EXISTS);
        }
        leases.put(id, new Lease(grant.ttlMs(), timeMs + grant.ttlMs()));
        yield new Result.LeaseDone(id, grant.ttlMs(), grant.ttlMs(), 0, false);
      }
      case LeaseOperation.KeepAlive keepAlive -> {
        Lease lease = leases.get(keepAlive.leaseId());
        if (lease == null || !alive(lease)) {
          yield rejected(Result.Reason.NOT_FOUND);
        }
        lease.expiresMs = timeMs + lease.ttlMs;
        yield new Result.LeaseDone(keepAlive.leaseId(), lease.ttlMs, lease.ttlMs, 0, false);
      }
      case LeaseOperation.Revoke revoke -> {
        Lease lease = leases.get(revoke.leaseId());
        if (lease == null || lease.ending) {
          yield rejected(Result.Reason.NOT_FOUND);
        }
        int deleted = removeLease(revoke.leaseId(), 1000);
        yield new Result.LeaseDone(revoke.leaseId(), lease.ttlMs, 0, deleted, false);
      }
      case Command.ChangeAuth _ -> throw new UnsupportedOperationException();
      case SessionOperation.Open open -> {
        long id = open.sessionId() != 0 ? open.sessionId() : derived;
        var session = new Session();
        session.expiresMs = timeMs + sessionTtlMs + sessionTtlMs / 16;
        sessions.put(id, session);
        yield new Result.SessionOpened(id, sessionTtlMs);
      }
      case SessionOperation.Close close -> {
        Session session = sessions.get(close.sessionId());
        if (session != null && alive(session)) {
          session.ended = true;
          sessions.remove(close.sessionId());
        }
        yield new Result.Done();
      }
      case SessionOperation.Resolve resolve -> resolve(resolve, proposed);
      case Command.ExpireKeys expire -> expireKeys(expire.limit());
      case Command.ExpireLeases expire -> expireLeases(expire.limit());
      // The model ignores this command, because clients cannot observe whether an expired session
      // is still stored.
      case Command.ExpireSessions expire -> new Result.Done();
      default -> new Result.Done();
    };
  }

  private boolean alive(@Nullable Lease lease) {
    return lease != null && !lease.ending && lease.expiresMs > timeMs;
  }

  private Result put(KvOperation.Put put) {
    KeyValue old = keys.get(put.key());
    if (!isSatisfied(put.precondition(), old)) {
      return preconditionFailed(old);
    }
    if (put.leaseId() != 0 && !alive(leases.get(put.leaseId()))) {
      return new Result.Rejected(Result.Reason.NOT_FOUND, "", old == null ? 0 : old.version());
    }
    long version = old == null ? 1 : old.version() + 1;
    long next = revision + 1;
    long createRevision = old == null ? next : old.createRevision();
    long ttlMs = put.ttlMs() == 0 ? KeyValue.NO_TTL : put.ttlMs();
    keys.put(
        put.key(),
        new KeyValue(put.key(), put.value(), version, put.leaseId(), next, createRevision, ttlMs));
    changed = true;
    return new Result.PutDone(version, createRevision, put.returnPrevious() ? old : null);
  }

  private Result delete(KvOperation.Delete delete) {
    KeyValue old = keys.get(delete.key());
    if (!isSatisfied(delete.precondition(), old)) {
      return preconditionFailed(old);
    }
    remove(delete.key());
    return new Result.Deleted(old != null, delete.returnPrevious() ? old : null);
  }

  private void remove(Bytes key) {
    if (keys.remove(key) != null) {
      changed = true;
    }
  }

  private Result range(KvOperation.DeleteRange range) {
    var inside =
        range.end().isEmpty()
            ? keys.tailMap(range.start())
            : keys.subMap(range.start(), range.end());
    List<Bytes> all = List.copyOf(inside.keySet());
    int count = Math.min(range.limit(), all.size());
    all.subList(0, count).forEach(this::remove);
    return new Result.RangeDeleted(
        count, count < all.size(), count < all.size() ? all.get(count) : Bytes.EMPTY);
  }

  private Result transaction(KvOperation.Transaction transaction) {
    boolean succeeded = transaction.compares().stream().allMatch(this::isSatisfied);
    var keysBefore = new TreeMap<>(keys);
    var results = new ArrayList<Result>();
    for (KvOperation.Step step : succeeded ? transaction.then() : transaction.otherwise()) {
      Result result =
          switch (step) {
            case KvOperation.Put put -> put(put);
            case KvOperation.Delete delete -> delete(delete);
            case KvOperation.DeleteRange range -> range(range);
            case KvOperation.Get get -> new Result.Found(keys.get(get.key()));
            case DocumentOperation _ ->
                throw new IllegalArgumentException(
                    "document operations are modeled in DocumentModelTest");
          };
      if (result instanceof Result.Rejected) {
        keys = keysBefore;
        return result;
      }
      results.add(result);
    }
    return new Result.TransactionDone(succeeded, results);
  }

  private boolean isSatisfied(Compare compare) {
    KeyValue record = keys.get(compare.key());
    if (compare.target() == Compare.Target.VALUE) {
      return record != null
          && isSatisfied(compare.relation(), record.value().compareTo(compare.requiredValue()));
    }
    long found =
        record == null
            ? 0
            : switch (compare.target()) {
              case VERSION -> record.version();
              case REVISION -> record.revision();
              case CREATE_REVISION -> record.createRevision();
              case LEASE -> record.leaseId();
              case EXISTS, VALUE -> 1;
            };
    return isSatisfied(compare.relation(), Long.compare(found, compare.number()));
  }

  private static boolean isSatisfied(Compare.Relation relation, int order) {
    return switch (relation) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case LESS -> order < 0;
      case GREATER -> order > 0;
    };
  }

  private static boolean isSatisfied(Precondition precondition, @Nullable KeyValue old) {
    if (precondition.isNone()) {
      return true;
    }
    if (precondition.absent() || old == null) {
      return precondition.absent() && old == null;
    }
    return List.of(0L, old.version()).contains(precondition.version())
        && List.of(0L, old.createRevision()).contains(precondition.createRevision())
        && List.of(0L, old.revision()).contains(precondition.revision());
  }

  private Result resolve(SessionOperation.Resolve resolve, ProposedCommand proposed) {
    if (proposed.sessionId() == resolve.sessionId() && proposed.sequence() == resolve.sequence()) {
      return rejected(Result.Reason.INVALID);
    }
    Session session = sessions.get(resolve.sessionId());
    if (session == null || !alive(session)) {
      return rejected(Result.Reason.SESSION_EXPIRED);
    }
    if (resolve.sequence() <= session.acknowledged) {
      return rejected(Result.Reason.STALE_SEQUENCE);
    }
    AppliedCommand known = session.results.get(resolve.sequence());
    if (known != null) {
      return new Result.Resolved(true, known.result(), known.index(), known.revision());
    }
    if (!session.tombstones.contains(resolve.sequence())
        && session.retainedResults() >= 2 * sessionMaxResults) {
      return rejected(Result.Reason.OVERLOADED);
    }
    if (session.tombstones.add(resolve.sequence())) {
      session.addOwnGroup(resolve.sequence());
    }
    return new Result.Resolved(false, null, 0, 0);
  }

  private Result expireLeases(int limit) {
    int remaining = limit;
    int deleted = 0;
    var expired = new TreeMap<Long, TreeSet<Long>>();
    leases.forEach(
        (id, lease) -> {
          if (lease.expiresMs <= timeMs) {
            expired.computeIfAbsent(lease.expiresMs, t -> new TreeSet<>()).add(id);
          }
        });
    for (TreeSet<Long> ids : expired.values()) {
      for (long id : ids) {
        if (remaining > 0) {
          int keysDeleted = removeLease(id, remaining);
          remaining -= keysDeleted + 1;
          deleted += keysDeleted;
        }
      }
    }
    boolean more = leases.values().stream().anyMatch(lease -> lease.expiresMs <= timeMs);
    return new Result.LeaseDone(0, 0, 0, deleted, more);
  }

  private int removeLease(long leaseId, int limit) {
    List<Bytes> attachedKeys = keysOf(leaseId);
    int count = Math.min(limit, attachedKeys.size());
    attachedKeys.subList(0, count).forEach(this::remove);
    if (count == attachedKeys.size()) {
      leases.remove(leaseId);
    } else {
      Objects.requireNonNull(leases.get(leaseId)).ending = true;
    }
    return count;
  }

  List<Bytes> keysOf(long leaseId) {
    return keys.entrySet().stream()
        .filter(entry -> entry.getValue().leaseId() == leaseId)
        .map(Map.Entry::getKey)
        .toList();
  }
}
