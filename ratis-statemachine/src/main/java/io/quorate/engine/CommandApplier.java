package io.quorate.engine;

import io.quorate.auth.AuthTable;
import io.quorate.change.ChangeLog;
import io.quorate.change.ChangeLogRetention;
import io.quorate.change.DeleteTargets;
import io.quorate.cluster.ClusterTable;
import io.quorate.cluster.ReplicatedSettings;
import io.quorate.cluster.TermHistory;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Entry;
import io.quorate.command.IdempotencyKey;
import io.quorate.command.KeyValue;
import io.quorate.command.KvOperation;
import io.quorate.command.LeaseOperation;
import io.quorate.command.Limits;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Replay;
import io.quorate.command.ReplicaSet;
import io.quorate.command.Requester;
import io.quorate.command.Result;
import io.quorate.command.ResultCodec;
import io.quorate.command.SessionOperation;
import io.quorate.digest.Digest;
import io.quorate.document.DocumentChangeListener;
import io.quorate.document.DocumentTable;
import io.quorate.document.DroppedCollections;
import io.quorate.document.IndexMaintenance;
import io.quorate.kv.HeaderIndex;
import io.quorate.kv.KeyExpiryIndex;
import io.quorate.kv.KvChangeListener;
import io.quorate.kv.KvHeaderCache;
import io.quorate.kv.KvTable;
import io.quorate.lease.LeaseChangeListener;
import io.quorate.lease.LeaseTable;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.RequestId;
import io.quorate.session.IdempotencyTable;
import io.quorate.session.SessionCapacity;
import io.quorate.session.SessionLimits;
import io.quorate.session.SessionTable;
import io.quorate.store.Batch;
import io.quorate.store.Hash128;
import io.quorate.store.RocksStore;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches each command to its feature (keys, leases, sessions or documents) and propagates
 * effects between features. For example, an expiring lease deletes its keys, a put attaches its key
 * to a lease, and every change is recorded in the change log.
 *
 * <p>This class owns the in-memory state that features keep between entries, so it must be
 * recreated if a batch could not be written. Only used by the apply thread, except for {@link
 * #sessionCapacity}.
 */
final class CommandApplier {
  private final StateReader state;
  private final ChangeLog changes;
  private final SessionTable sessions;
  private final Digest digest;
  private final AuthTable auth;
  private final RevisionCounter revisions;
  private final KeyExpiryIndex expiries;
  private final KvHeaderCache headers = new KvHeaderCache();
  private final HeaderIndex headerIndex;
  private ReplicatedSettings settings;
  private @Nullable ReplicaSet replicas;

  /** The session or lease that the current command was not allowed to use, if any. */
  private String denied = "";

  CommandApplier(RocksStore state) {
    this.state = state;
    changes = ChangeLog.open(state);
    sessions = new SessionTable(changes::session, resource -> denied = resource);
    digest = Digest.load(state);
    headerIndex = HeaderIndex.open(state);
    auth = new AuthTable(state);
    revisions = new RevisionCounter(state);
    expiries = new KeyExpiryIndex(state);
    settings = ClusterTable.settings(state);
    replicas = ClusterTable.replicas(state);
  }

  /**
   * Evaluates a log entry. Afterward, the batch contains all of the entry's writes except the
   * applied position.
   */
  synchronized List<AppliedCommand> apply(Entry entry, Batch batch) {
    return new EntryContext(batch).apply(entry);
  }

  synchronized SessionCapacity sessionCapacity(long sessionId, long timeMs) {
    return sessions.capacity(sessionId, timeMs, sessionLimits());
  }

  private SessionLimits sessionLimits() {
    return new SessionLimits(
        settings.sessionTtlMs(), settings.sessionMaxResults(), settings.sessionMaxBytes());
  }

  ChangeLog changes() {
    return changes;
  }

  HeaderIndex headerIndex() {
    return headerIndex;
  }

  RevisionCounter revisions() {
    return revisions;
  }

  long nextKeyExpiryMs() {
    return expiries.nextMs();
  }

  ReplicatedSettings settings() {
    return settings;
  }

  @Nullable ReplicaSet replicas() {
    return replicas;
  }

  AuthPolicy authPolicy() {
    return auth.policy();
  }

  Hash128 digestRoot() {
    return digest.root();
  }

  /** Applies the commands of one log entry, and holds the state that those commands share. */
  private final class EntryContext
      implements KvChangeListener, LeaseChangeListener, DocumentChangeListener {
    private final Batch batch;
    private final KvTable kv;
    private final LeaseTable leases;
    private final DocumentTable documents;
    private final IdempotencyTable idempotency;
    private boolean digestMarked;

    /** The user of the command that is being executed. */
    private Requester requester = Requester.NONE;

    EntryContext(Batch batch) {
      this.batch = batch;
      this.idempotency = new IdempotencyTable(batch, IdempotencyTable.Quota.DEFAULT);
      this.kv = new KvTable(batch, headers, headerIndex, expiries, this);
      this.leases = new LeaseTable(batch, this, resource -> denied = resource);
      this.documents = new DocumentTable(batch, this);
    }

    List<AppliedCommand> apply(Entry entry) {
      changes.beginEntry(batch, changeLimits());
      revisions.beginEntry(entry, batch);
      for (ProposedCommand proposed : entry.commands()) {
        if (proposed.command() instanceof KvOperation.Put put) {
          headers.prefetch(put.key());
        }
      }
      var results = new ArrayList<AppliedCommand>(entry.commands().size());
      for (int ordinal = 0; ordinal < entry.commands().size(); ordinal++) {
        ProposedCommand proposed = entry.commands().get(ordinal);
        boolean deferred =
            ordinal > 0 && batch.budget().isEntryFull() && isDeferrable(entry, proposed);
        denied = "";
        AppliedCommand applied =
            deferred
                ? new AppliedCommand(Result.Rejected.DEFERRED, batch.index(), false)
                : apply(proposed, ordinal);
        batch.budget().result(TransactionApplier.valueBytes(applied.result()));
        results.add(denied.isEmpty() ? applied : applied.withDenied(denied));
      }
      changes.endEntry(batch, changeLimits());
      sessions.endEntry(batch);
      revisions.endEntry(batch);
      expiries.endEntry(batch);
      digest.update(batch);
      if (digestMarked) {
        digest.mark(batch);
      }
      headers.update(batch);
      headerIndex.update(batch);
      return results;
    }

    /**
     * Returns whether a command may be postponed to a later log entry when this entry reaches its
     * work limit. Membership and settings commands are never postponed, because they are cheap. A
     * put that may already have been acknowledged is not postponed either, because it must take
     * effect.
     */
    private static boolean isDeferrable(Entry entry, ProposedCommand proposed) {
      Command command = proposed.command();
      return switch (command) {
        case KvOperation.Put put ->
            !(entry.tentative() && put.isPlain() && proposed.idempotencyKey() == null);
        case Command.DigestMark _ -> false;
        case Command.ChangeAuth _ -> true;
        default -> command.isDataCommand();
      };
    }

    private AppliedCommand apply(ProposedCommand proposed, int ordinal) {
      IdempotencyKey key = proposed.idempotencyKey();
      if (key != null) {
        return applyOnce(proposed, key, ordinal);
      }
      if (proposed.sessionId() == 0) {
        return applyWithoutSession(proposed, ordinal);
      }
      Optional<AppliedCommand> earlyResult = sessions.precheck(proposed, batch, sessionLimits());
      if (earlyResult.isPresent()) {
        return earlyResult.get();
      }
      Result result = executeWithinBudget(proposed, ordinal);
      if (result.equals(Result.Rejected.DEFERRED)) {
        sessions.defer(proposed, batch);
        return new AppliedCommand(result, batch.index(), false);
      }
      var applied = withRevision(result);
      OperationResult recorded = ResultCodec.encode(applied);
      sessions.record(proposed, recorded, batch);
      changes.deleteTargets(DeleteTargets.of(proposed.command(), result));
      changes.endOperation(batch, ordinal, revisions.last(), proposed.requestId(), recorded);
      return applied;
    }

    /** Gives the operation that was just executed a revision, if it changed data. */
    private AppliedCommand withRevision(Result result) {
      long revision = changes.hasDataChanges() ? revisions.take(batch) : 0;
      long observed = revision == 0 ? revisions.last() : 0;
      return new AppliedCommand(result, batch.index(), false, "", revision, observed);
    }

    /**
     * Deletes the expired keys that a command uses, as a separate operation with its own revision
     * and work limit. The command then finds these keys absent.
     *
     * @return false if the work limit was reached before all keys were checked
     */
    private boolean expireKeysOf(Command command, int ordinal) {
      if (!kv.mayHaveExpiredKeys() || !(command instanceof KvOperation operation)) {
        return true;
      }
      batch.budget().beginOperation();
      boolean finished = true;
      switch (operation) {
        case KvOperation.Put put -> kv.expireIfDue(put.key());
        case KvOperation.Delete delete -> kv.expireIfDue(delete.key());
        case KvOperation.DeleteRange _ -> {}
        case KvOperation.Transaction transaction ->
            finished = TransactionApplier.expireKeys(transaction, batch, kv, documents);
      }
      if (changes.hasDataChanges()) {
        var _ = revisions.take(batch);
      }
      changes.endOperation(batch, ordinal, revisions.last(), null, null);
      return finished;
    }

    private AppliedCommand applyWithoutSession(ProposedCommand proposed, int ordinal) {
      Result result = executeWithinBudget(proposed, ordinal);
      changes.deleteTargets(DeleteTargets.of(proposed.command(), result));
      RequestId answered = result.equals(Result.Rejected.DEFERRED) ? null : proposed.requestId();
      AppliedCommand applied = withRevision(result);
      changes.endOperation(batch, ordinal, revisions.last(), answered, null);
      return applied;
    }

    private AppliedCommand applyOnce(ProposedCommand proposed, IdempotencyKey key, int ordinal) {
      String user = proposed.requester().user();
      Optional<AppliedCommand> earlyResult = idempotency.precheck(user, key);
      if (earlyResult.isPresent()) {
        return earlyResult.get();
      }
      if (proposed.command() instanceof SessionOperation.Resolve) {
        return new AppliedCommand(new Result.Resolved(false, null, 0, 0), batch.index(), false);
      }
      AppliedCommand applied = applyWithoutSession(proposed, ordinal);
      if (!applied.result().equals(Result.Rejected.DEFERRED)) {
        idempotency.record(user, key, ResultCodec.encode(applied));
      }
      return applied;
    }

    /**
     * Executes an operation subject to the limit on reads and writes. If the first operation of a
     * log entry exceeds the limit, it is rejected. Any later operation is postponed to another
     * entry instead, because earlier operations may have increased its cost, for example by
     * deleting keys that its scan must skip.
     */
    private Result executeWithinBudget(ProposedCommand proposed, int ordinal) {
      Result result;
      if (expireKeysOf(proposed.command(), ordinal)) {
        batch.budget().beginOperation();
        result = execute(proposed, ordinal);
      } else {
        result = batch.budget().rejection();
      }
      return ordinal > 0
              && result instanceof Result.Rejected rejected
              && rejected.reason() == Result.Reason.TOO_LARGE
          ? Result.Rejected.DEFERRED
          : result;
    }

    /** Undoes the writes of an operation that is rejected partway through. */
    private Result atomically(Supplier<Result> operation) {
      batch.setSavepoint();
      Result result = operation.get();
      if (result instanceof Result.Rejected) {
        batch.rollBack();
      } else {
        batch.releaseSavepoint();
      }
      return result;
    }

    // The switch has no default branch, so that adding a command type without handling it here is
    // a compile error.
    private Result execute(ProposedCommand proposed, int ordinal) {
      requester = proposed.requester();
      return switch (proposed.command()) {
        case KvOperation.Put put -> kv.put(put);
        case KvOperation.Delete delete -> kv.delete(delete);
        case KvOperation.DeleteRange range -> kv.deleteRange(range);
        case KvOperation.Transaction transaction -> transaction(transaction);
        case LeaseOperation.Grant grant ->
            leases.grant(grant, derivedId(ordinal), requester.user());
        case LeaseOperation.KeepAlive keepAlive -> leases.keepAlive(keepAlive, requester);
        case LeaseOperation.Revoke revoke -> leases.revoke(revoke, requester);
        case SessionOperation.Open open ->
            sessions.open(open, sessionId(open, ordinal), requester.user(), batch, sessionLimits());
        case SessionOperation.Close close -> sessions.close(close, requester, batch);
        case SessionOperation.Resolve resolve ->
            sessions.resolve(resolve, proposed, batch, sessionLimits());
        case DocumentOperation.CreateCollection create ->
            documents.create(create, derivedId(ordinal));
        case DocumentOperation.DropCollection drop -> documents.drop(drop);
        case DocumentOperation.Put put -> atomically(() -> documents.put(put));
        case DocumentOperation.Delete delete ->
            atomically(
                () -> documents.delete(delete, delete.partial() && delete.precondition().isNone()));
        case DocumentOperation.Update update -> atomically(() -> documents.update(update));
        case DocumentOperation.AlterCollection alter -> atomically(() -> documents.alter(alter));
        case Command.DeleteDropped command -> new DroppedCollections(batch).deleteDropped(command);
        case Command.MaintainIndexes command -> new IndexMaintenance(batch).advance(command);
        case Command.ExpireLeases expire -> leases.expire(expire);
        case Command.ExpireKeys expire -> kv.expire(expire);
        case Command.ExpireSessions expire -> sessions.expire(expire, batch);
        case Command.ExpireIdempotencyKeys expire -> idempotency.expire(expire);
        case Command.RegisterNode node -> done(() -> ClusterTable.register(node, batch));
        case Command.ForgetNode node -> done(() -> ClusterTable.forget(node, batch));
        case Command.RecordElection election ->
            done(() -> ClusterTable.recordElection(election, ordinal, batch));
        case Command.DigestMark() -> done(() -> digestMarked = true);
        case Command.Configure change ->
            done(() -> settings = ClusterTable.configure(change, settings, batch));
        case Command.SetReplicas(ReplicaSet next) ->
            done(() -> replicas = ClusterTable.setReplicas(next, batch));
        case Command.ChangeAuth change -> auth.change(change, requester, batch);
        case Command.Noop() -> new Result.Done();
      };
    }

    private Result transaction(KvOperation.Transaction transaction) {
      Result foreignLease = leases.checkCompares(transaction.compares(), requester);
      if (foreignLease != null) {
        return foreignLease;
      }
      Replay replay = transaction.replay();
      if (replay != null && !isStillUnanswered(replay)) {
        return new Result.TransactionDone(false, List.of());
      }
      Result result = atomically(() -> TransactionApplier.apply(transaction, batch, kv, documents));
      if (replay != null && result instanceof Result.TransactionDone done && done.succeeded()) {
        replay.requests().forEach(this::recordReplayed);
      }
      return result;
    }

    /** Another epoch may reuse the counters of the change log, so the client must read it again. */
    private boolean isStillUnanswered(Replay replay) {
      return replay.epoch() == TermHistory.epochOf(batch.term())
          && changes.hasNoneOf(
              replay.requests().stream().map(Replay.Request::id).collect(Collectors.toSet()),
              replay.nextChange(),
              state);
    }

    /** Makes later retries of a request return its original result, with a current revision. */
    private void recordReplayed(Replay.Request request) {
      long revision = changes.hasDataChanges() ? batch.revision() : revisions.last();
      OperationResult result =
          request.result() == null
              ? null
              : ResultCodec.encode(
                  new AppliedCommand(request.result(), batch.index(), false, revision));
      RequestId id = request.id();
      if (request.key() == null) {
        sessions.recordReplayed(id.getSessionId(), id.getSequence(), result, batch);
      } else if (result != null) {
        idempotency.recordIfAbsent(id.getUser(), request.key(), result);
      }
    }

    private static Result done(Runnable effect) {
      effect.run();
      return new Result.Done();
    }

    private long sessionId(SessionOperation.Open open, int ordinal) {
      return open.sessionId() != 0 ? open.sessionId() : derivedId(ordinal);
    }

    /**
     * Derives a lease or session ID from the log index and the command's position in its entry. The
     * ID is unique within this log.
     */
    private long derivedId(int ordinal) {
      return batch.index() * Limits.ENTRY_COMMANDS + ordinal;
    }

    private ChangeLogRetention changeLimits() {
      return new ChangeLogRetention(
          settings.changeLogOperations(),
          settings.changeLogBytes(),
          settings.changeLogAgeMs(),
          settings.disksFull());
    }

    @Override
    public Result.@Nullable Rejected checkAttach(long leaseId) {
      return leases.checkAttach(leaseId, requester);
    }

    @Override
    public void put(KeyValue record, long previousLeaseId) {
      if (record.leaseId() != previousLeaseId) {
        detach(record.key(), previousLeaseId);
        if (record.leaseId() != 0) {
          leases.attach(record.leaseId(), record.key());
        }
      }
      changes.put(record, batch);
    }

    @Override
    public void deleted(KeyValue record, boolean expired) {
      detach(record.key(), record.leaseId());
      changes.delete(record, expired, batch);
    }

    private void detach(Bytes key, long leaseId) {
      if (leaseId != 0) {
        leases.detach(leaseId, key);
      }
    }

    @Override
    public void deleteKey(Bytes key, boolean expired) {
      kv.delete(key, expired);
    }

    @Override
    public void changed(long leaseId, long ttlMs, String kind) {
      changes.lease(leaseId, ttlMs, kind, batch);
    }

    @Override
    public void put(
        String collection,
        Document document,
        boolean partial,
        Hash128 oldVector,
        Hash128 newVector) {
      changes.document(collection, document, false, partial, oldVector, newVector, batch);
    }

    @Override
    public void deleted(String collection, Document document, Hash128 vector) {
      changes.document(collection, document, true, false, vector, Hash128.ZERO, batch);
    }

    @Override
    public void defined(Collection collection) {
      changes.collection(collection, false, batch);
    }

    @Override
    public void dropped(Collection collection) {
      changes.collection(collection, true, batch);
    }
  }
}
