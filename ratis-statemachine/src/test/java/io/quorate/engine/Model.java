package io.quorate.engine;

import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.KeyValue;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.Resolve;
import io.quorate.proto.v1.Transaction;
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
      return new AppliedCommand(rejected(ErrorCode.SESSION_EXPIRED), index, false);
    }
    if (session.expiresMs - timeMs < sessionTtlMs) {
      session.expiresMs = timeMs + sessionTtlMs + sessionTtlMs / 16;
    }
    session.acknowledged = Math.max(session.acknowledged, proposed.acknowledged());
    session.discardAcknowledged(index);
    long sequence = proposed.sequence();
    if (sequence <= session.acknowledged) {
      return new AppliedCommand(rejected(ErrorCode.STALE_SEQUENCE), index, false);
    }
    AppliedCommand before = session.results.get(sequence);
    if (before != null) {
      return new AppliedCommand(before.result(), before.index(), true);
    }
    if (session.tombstones.contains(sequence)) {
      return new AppliedCommand(rejected(ErrorCode.ABANDONED), -1, false);
    }
    if (session.retainedResults() >= sessionMaxResults) {
      return new AppliedCommand(rejected(ErrorCode.OVERLOADED), index, false);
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
    expireKeysOf(proposed.operation());
    if (keys.size() < keysBefore) {
      revision++;
    }
    changed = false;
    OperationResult result = execute(proposed, ordinal);
    boolean hasRevision = changed && !result.hasRejected();
    var numbered =
        hasRevision
            ? result.toBuilder().setRevision(++revision)
            : result.toBuilder().setObservedRevision(revision);
    return new AppliedCommand(numbered.build(), index, false);
  }

  /** Removes the expired keys that a command, or a step of a transaction, is about to use. */
  private void expireKeysOf(Operation operation) {
    switch (operation.getKindCase()) {
      case PUT -> expireIfDue(Bytes.copyOf(operation.getPut().getKey()));
      case DELETE -> expireIfDue(Bytes.copyOf(operation.getDelete().getKey()));
      case GET -> expireIfDue(Bytes.copyOf(operation.getGet().getKey()));
      case TRANSACTION -> {
        Transaction transaction = operation.getTransaction();
        boolean succeeded = true;
        for (Compare compare : transaction.getComparesList()) {
          if (succeeded) {
            expireIfDue(Bytes.copyOf(compare.getKey()));
            succeeded = isSatisfied(compare);
          }
        }
        OperationInfo.branch(transaction, succeeded).forEach(this::expireKeysOf);
      }
      default -> {}
    }
  }

  private void expireIfDue(Bytes key) {
    keys.computeIfPresent(key, (_, record) -> record.ttlMs() <= 0 ? null : record);
  }

  private OperationResult expireKeys(int limit) {
    List<KeyValue> due =
        keys.values().stream()
            .filter(record -> record.ttlMs() <= 0)
            .sorted(Comparator.comparingLong(KeyValue::ttlMs))
            .limit(limit)
            .toList();
    changed = keys.values().removeAll(due);
    return Results.DONE;
  }

  private static OperationResult preconditionFailed(@Nullable KeyValue old) {
    return old == null
        ? rejected(ErrorCode.PRECONDITION_FAILED)
        : TestResults.rejected(ErrorCode.PRECONDITION_FAILED, "", old.version(), old.revision());
  }

  private boolean alive(Session session) {
    return !session.ended && session.expiresMs > timeMs;
  }

  private static OperationResult rejected(ErrorCode reason) {
    return Results.rejected(reason, "");
  }

  private OperationResult execute(ProposedCommand proposed, int ordinal) {
    return switch (proposed.command()) {
      case ClientOperation(Operation operation) ->
          execute(operation, proposed, index * 4096 + ordinal);
      case Command.ExpireKeys expire -> expireKeys(expire.limit());
      case Command.ExpireLeases expire -> expireLeases(expire.limit());
      case Command.ChangeAuth _ -> throw new UnsupportedOperationException();
      // This includes ExpireSessions, because clients cannot observe whether an expired session
      // is still stored.
      default -> Results.DONE;
    };
  }

  private OperationResult execute(Operation operation, ProposedCommand proposed, long derived) {
    return switch (operation.getKindCase()) {
      case PUT -> put(operation.getPut());
      case DELETE -> delete(operation.getDelete());
      case GET -> TestResults.get(keys.get(Bytes.copyOf(operation.getGet().getKey())));
      case DELETE_RANGE -> range(operation.getDeleteRange());
      case TRANSACTION -> transaction(operation.getTransaction(), proposed);
      case LEASE_GRANT -> {
        var grant = operation.getLeaseGrant();
        long id = grant.getLeaseId() == 0 ? derived : grant.getLeaseId();
        if (leases.containsKey(id)) {
          yield rejected(ErrorCode.ALREADY_EXISTS);
        }
        leases.put(id, new Lease(grant.getTtlMs(), timeMs + grant.getTtlMs()));
        yield TestResults.lease(id, grant.getTtlMs(), grant.getTtlMs(), 0, false);
      }
      case LEASE_KEEP_ALIVE -> {
        var keepAlive = operation.getLeaseKeepAlive();
        Lease lease = leases.get(keepAlive.getLeaseId());
        if (lease == null || !alive(lease)) {
          yield rejected(ErrorCode.NOT_FOUND);
        }
        lease.expiresMs = timeMs + lease.ttlMs;
        yield TestResults.lease(keepAlive.getLeaseId(), lease.ttlMs, lease.ttlMs, 0, false);
      }
      case LEASE_REVOKE -> {
        var revoke = operation.getLeaseRevoke();
        Lease lease = leases.get(revoke.getLeaseId());
        if (lease == null || lease.ending) {
          yield rejected(ErrorCode.NOT_FOUND);
        }
        int deleted = removeLease(revoke.getLeaseId(), 1000);
        yield TestResults.lease(revoke.getLeaseId(), lease.ttlMs, 0, deleted, false);
      }
      case OPEN_SESSION -> {
        var open = operation.getOpenSession();
        long id = open.getSessionId() != 0 ? open.getSessionId() : derived;
        var session = new Session();
        session.expiresMs = timeMs + sessionTtlMs + sessionTtlMs / 16;
        sessions.put(id, session);
        yield TestResults.session(id, sessionTtlMs);
      }
      case CLOSE_SESSION -> {
        var close = operation.getCloseSession();
        Session session = sessions.get(close.getSessionId());
        if (session != null && alive(session)) {
          session.ended = true;
          sessions.remove(close.getSessionId());
        }
        yield Results.DONE;
      }
      case RESOLVE -> resolve(operation.getResolve(), proposed);
      default -> throw new IllegalArgumentException("not modeled: " + operation.getKindCase());
    };
  }

  private boolean alive(@Nullable Lease lease) {
    return lease != null && !lease.ending && lease.expiresMs > timeMs;
  }

  private OperationResult put(Put put) {
    Bytes key = Bytes.copyOf(put.getKey());
    KeyValue old = keys.get(key);
    if (!isSatisfied(put.getPrecondition(), old)) {
      return preconditionFailed(old);
    }
    if (put.getLeaseId() != 0 && !alive(leases.get(put.getLeaseId()))) {
      return TestResults.rejected(ErrorCode.NOT_FOUND, "", old == null ? 0 : old.version(), 0);
    }
    long version = old == null ? 1 : old.version() + 1;
    long next = revision + 1;
    long createRevision = old == null ? next : old.createRevision();
    long ttlMs = put.getTtlMs() == 0 ? KeyValue.NO_TTL : put.getTtlMs();
    keys.put(
        key,
        new KeyValue(
            key,
            Bytes.copyOf(put.getValue()),
            version,
            put.getLeaseId(),
            next,
            createRevision,
            ttlMs));
    changed = true;
    return TestResults.put(version, createRevision, put.getReturnPrevious() ? old : null);
  }

  private OperationResult delete(Delete delete) {
    KeyValue old = keys.get(Bytes.copyOf(delete.getKey()));
    if (!isSatisfied(delete.getPrecondition(), old)) {
      return preconditionFailed(old);
    }
    remove(Bytes.copyOf(delete.getKey()));
    return TestResults.delete(old != null, delete.getReturnPrevious() ? old : null);
  }

  private void remove(Bytes key) {
    if (keys.remove(key) != null) {
      changed = true;
    }
  }

  private OperationResult range(DeleteRange range) {
    var inside =
        range.getEnd().isEmpty()
            ? keys.tailMap(Bytes.copyOf(range.getStart()))
            : keys.subMap(Bytes.copyOf(range.getStart()), Bytes.copyOf(range.getEnd()));
    List<Bytes> all = List.copyOf(inside.keySet());
    int count = Math.min(range.getLimit(), all.size());
    all.subList(0, count).forEach(this::remove);
    return TestResults.deleteRange(
        count, count < all.size(), count < all.size() ? all.get(count) : Bytes.EMPTY);
  }

  private OperationResult transaction(Transaction transaction, ProposedCommand proposed) {
    boolean succeeded = transaction.getComparesList().stream().allMatch(this::isSatisfied);
    var keysBefore = new TreeMap<>(keys);
    var results = new ArrayList<OperationResult>();
    for (Operation step : OperationInfo.branch(transaction, succeeded)) {
      OperationResult result = execute(step, proposed, 0);
      if (result.hasRejected()) {
        keys = keysBefore;
        return result;
      }
      results.add(result);
    }
    return TestResults.transaction(succeeded, results);
  }

  private boolean isSatisfied(Compare compare) {
    KeyValue record = keys.get(Bytes.copyOf(compare.getKey()));
    if (compare.hasValue()) {
      return record != null
          && isSatisfied(
              compare.getRelation(), record.value().compareTo(Bytes.copyOf(compare.getValue())));
    }
    KeyValue found =
        record == null ? new KeyValue(Bytes.EMPTY, Bytes.EMPTY, 0, 0, 0, 0, 0) : record;
    long order =
        switch (compare.getTargetCase()) {
          case VERSION -> found.version() - compare.getVersion();
          case REVISION -> found.revision() - compare.getRevision();
          case CREATE_REVISION -> found.createRevision() - compare.getCreateRevision();
          case LEASE_ID -> found.leaseId() - compare.getLeaseId();
          default -> (record == null ? 0 : 1) - (compare.getExists() ? 1 : 0);
        };
    return isSatisfied(compare.getRelation(), Long.signum(order));
  }

  private static boolean isSatisfied(Relation relation, int order) {
    return switch (relation) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case LESS -> order < 0;
      case GREATER -> order > 0;
      case UNRECOGNIZED -> throw new IllegalArgumentException();
    };
  }

  private static boolean isSatisfied(Precondition precondition, @Nullable KeyValue old) {
    if (precondition.equals(TestOperations.NONE)) {
      return true;
    }
    if (precondition.getAbsent() || old == null) {
      return precondition.getAbsent() && old == null;
    }
    return List.of(0L, old.version()).contains(precondition.getVersion())
        && List.of(0L, old.createRevision()).contains(precondition.getCreateRevision())
        && List.of(0L, old.revision()).contains(precondition.getRevision());
  }

  private OperationResult resolve(Resolve resolve, ProposedCommand proposed) {
    if (proposed.sessionId() == resolve.getSessionId()
        && proposed.sequence() == resolve.getSequence()) {
      return rejected(ErrorCode.INVALID_ARGUMENT);
    }
    Session session = sessions.get(resolve.getSessionId());
    if (session == null || !alive(session)) {
      return rejected(ErrorCode.SESSION_EXPIRED);
    }
    if (resolve.getSequence() <= session.acknowledged) {
      return rejected(ErrorCode.STALE_SEQUENCE);
    }
    AppliedCommand known = session.results.get(resolve.getSequence());
    if (known != null) {
      var result = known.result().toBuilder();
      if (result.hasResolve()) {
        result.getResolveBuilder().clearResult();
      }
      return TestResults.resolve(result.build(), known.index());
    }
    if (!session.tombstones.contains(resolve.getSequence())
        && session.retainedResults() >= 2 * sessionMaxResults) {
      return rejected(ErrorCode.OVERLOADED);
    }
    if (session.tombstones.add(resolve.getSequence())) {
      session.addOwnGroup(resolve.getSequence());
    }
    return Results.NOT_APPLIED;
  }

  private OperationResult expireLeases(int limit) {
    int remaining = limit;
    int deleted = 0;
    var expired = new TreeMap<Long, TreeSet<Long>>();
    leases.forEach((id, lease) -> {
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
    return TestResults.lease(0, 0, 0, deleted, more);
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
