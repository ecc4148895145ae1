package io.quorate.engine;

import com.google.protobuf.ByteString;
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
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.IdempotencyKey;
import io.quorate.command.KeyValue;
import io.quorate.command.Limits;
import io.quorate.command.ProposedCommand;
import io.quorate.command.ReplicaSet;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.digest.Digest;
import io.quorate.document.AliasTable;
import io.quorate.document.DocumentQuery;
import io.quorate.document.DocumentTable;
import io.quorate.document.DroppedCollections;
import io.quorate.document.IndexMaintenance;
import io.quorate.kv.HeaderTable;
import io.quorate.kv.KeyExpiryIndex;
import io.quorate.kv.KvTable;
import io.quorate.lease.LeaseTable;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OpenSession;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.RecordedRequest;
import io.quorate.proto.v1.Replay;
import io.quorate.proto.v1.RequestId;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.TransactionResult;
import io.quorate.session.IdempotencyTable;
import io.quorate.session.SessionCapacity;
import io.quorate.session.SessionLimits;
import io.quorate.session.SessionTable;
import io.quorate.store.Batch;
import io.quorate.store.Hash128;
import io.quorate.store.RocksStore;
import io.quorate.store.StateReader;
import io.quorate.store.WorkBudget.Limit;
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
  /**
   * The previous values that the puts of a tentative entry may copy. The work limit cannot defer
   * these puts, and each of them could replace a value of the maximum size.
   */
  private static final long MAX_TENTATIVE_PREVIOUS_BYTES = 16 << 20;

  /**
   * The bytes that a large operation may write before it stops to copy previous values. Deleting
   * data must not need more space than the default disk reserve.
   */
  private static final long MAX_LARGE_PREVIOUS_BYTES = 128 << 20;

  private final StateReader state;
  private final ChangeLog changes;
  private final SessionTable sessions;
  private final Digest digest;
  private final AuthTable auth;
  private final RevisionCounter revisions;
  private final KeyExpiryIndex expiries;
  private final HeaderTable headers;
  private ReplicatedSettings settings;
  private @Nullable ReplicaSet replicas;
  private int collectionCount;

  /** The session or lease that the current command was not allowed to use, if any. */
  private String denied = "";

  CommandApplier(RocksStore state, HeaderTable headers) {
    this.state = state;
    this.headers = headers;
    changes = ChangeLog.open(state);
    sessions = new SessionTable(changes::session, resource -> denied = resource);
    digest = Digest.load(state);
    auth = new AuthTable(state);
    revisions = new RevisionCounter(state);
    expiries = new KeyExpiryIndex(state);
    settings = ClusterTable.settings(state);
    replicas = ClusterTable.replicas(state);
    collectionCount = DocumentQuery.collectionNames(state).size();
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
      implements KvTable.Listener, LeaseTable.Listener, DocumentTable.Listener {
    private final Batch batch;
    private final KvTable kv;
    private final LeaseTable leases;
    private final DocumentTable documents;
    private final AliasTable aliases;
    private final IdempotencyTable idempotency;
    private boolean digestMarked;
    private long previousBytes;

    /** Whether the current command is beyond a limit on the previous values that it copies. */
    private boolean omitsPrevious;

    /** The last revision for which a previous value was omitted. */
    private long omittedRevision;

    /** The user of the command that is being executed. */
    private Requester requester = Requester.NONE;

    /** The number of keys that the current transaction's partial range deletes may still remove. */
    private int remainingDeletes;

    EntryContext(Batch batch) {
      this.batch = batch;
      this.idempotency = new IdempotencyTable(batch, IdempotencyTable.Quota.DEFAULT);
      this.kv = new KvTable(batch, headers, expiries, this);
      this.leases = new LeaseTable(batch, this, resource -> denied = resource);
      this.documents = new DocumentTable(batch, this);
      this.aliases = new AliasTable(batch, this);
    }

    List<AppliedCommand> apply(Entry entry) {
      batch.setVersion(entry.version());
      changes.beginEntry(batch, changeLimits());
      revisions.beginEntry(entry, batch);
      kv.prefetch(entry.commands());
      var results = new ArrayList<AppliedCommand>(entry.commands().size());
      for (int ordinal = 0; ordinal < entry.commands().size(); ordinal++) {
        ProposedCommand proposed = entry.commands().get(ordinal);
        boolean deferred =
            ordinal > 0 && batch.budget().isEntryFull() && isDeferrable(entry, proposed);
        omitsPrevious =
            previousBytes > MAX_TENTATIVE_PREVIOUS_BYTES && !isDeferrable(entry, proposed);
        denied = "";
        AppliedCommand applied =
            deferred
                ? new AppliedCommand(Results.DEFERRED, batch.index(), false)
                : apply(proposed, ordinal);
        // Each retry or resolve decodes its own copy of a recorded result, with all of its keys.
        OperationResult result = applied.result();
        batch
            .budget()
            .result(entry.version() >= 2 ? result.getSerializedSize() : Results.valueBytes(result));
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
      return command.isDataCommand()
          ? !(command instanceof Command.DigestMark)
              && !(entry.tentative() && proposed.isPlainPut())
          : command instanceof Command.ChangeAuth;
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
      OperationResult result = executeWithinBudget(proposed, ordinal);
      if (Results.isTemporary(result)) {
        sessions.defer(proposed, batch);
      } else {
        sessions.record(proposed, result, batch);
        changes.endOperation(batch, ordinal, revisions.last(), proposed.requestId(), result);
      }
      return new AppliedCommand(result, batch.index(), false);
    }

    /** Gives the operation that was just executed a revision, if it changed data. */
    private OperationResult withRevision(OperationResult result) {
      return changes.hasDataChanges()
          ? result.toBuilder().setRevision(revisions.take(batch)).build()
          : result.toBuilder().setObservedRevision(revisions.last()).build();
    }

    /**
     * Deletes the expired keys that an operation uses, as a separate operation with its own
     * revision and work limit. The operation then finds these keys absent.
     *
     * @return false if the work limit was reached before all keys were checked
     */
    private boolean expireKeysOf(Operation operation, int ordinal, boolean large) {
      if (!kv.mayHaveExpiredKeys()) {
        return true;
      }
      batch.budget().beginOperation(large ? Limit.LARGE_EXPIRY : Limit.NORMAL);
      // Keys in the other branches are skipped, because they could exhaust the work limit.
      List<Operation> steps =
          operation.hasTransaction()
              ? new TransactionPlan(operation.getTransaction(), kv.keys(), batch).steps()
              : List.of(operation);
      boolean finished = !batch.budget().isExhausted() && kv.expireKeysOf(steps);
      if (changes.hasDataChanges()) {
        var _ = revisions.take(batch);
      }
      changes.endOperation(batch, ordinal, revisions.last(), null, null);
      return finished;
    }

    private AppliedCommand applyWithoutSession(ProposedCommand proposed, int ordinal) {
      OperationResult result = executeWithinBudget(proposed, ordinal);
      if (!Results.isTemporary(result)) {
        changes.endOperation(batch, ordinal, revisions.last(), proposed.requestId(), null);
      }
      return new AppliedCommand(result, batch.index(), false);
    }

    private AppliedCommand applyOnce(ProposedCommand proposed, IdempotencyKey key, int ordinal) {
      String user = proposed.requester().user();
      Optional<AppliedCommand> earlyResult =
          idempotency.precheck(
              user,
              key,
              OperationInfo.of(proposed.operation()).scope() == OperationInfo.Scope.LEASE);
      if (earlyResult.isPresent()) {
        return earlyResult.get();
      }
      if (proposed.operation().hasResolve()) {
        return new AppliedCommand(Results.NOT_APPLIED, batch.index(), false);
      }
      AppliedCommand applied = applyWithoutSession(proposed, ordinal);
      if (!Results.isTemporary(applied.result())) {
        idempotency.record(user, key, applied.result());
      }
      return applied;
    }

    /**
     * Executes an operation subject to the limit on reads and writes. If the first operation of a
     * log entry exceeds the limit, it is rejected. Any later operation is postponed to another
     * entry instead, because earlier operations may have increased its cost, for example by
     * deleting keys that its scan must skip.
     */
    private OperationResult executeWithinBudget(ProposedCommand proposed, int ordinal) {
      OperationResult result;
      boolean large = ordinal == 0 && mayBeLarge(proposed);
      if (expireKeysOf(proposed.operation(), ordinal, large)) {
        batch.budget().beginOperation(large ? Limit.LARGE : Limit.NORMAL);
        result = execute(proposed, ordinal);
      } else if (batch.budget().hasMadeProgress()) {
        // The next attempt finds fewer expired keys. A mere trickle of them must not cause retries,
        // because an operation that can never fit would then delay all other writes.
        return Results.DEFERRED;
      } else {
        result = batch.budget().rejection();
      }
      if (ordinal > 0 && result.getRejected().getCode() == ErrorCode.TOO_LARGE) {
        return Results.DEFERRED;
      }
      changes.deleteTargets(DeleteTargets.of(proposed.operation(), result));
      return withRevision(result);
    }

    /**
     * Returns whether a command is like those of etcd's clients: a transaction on keys or a
     * complete range delete, whose result is not recorded for retries.
     */
    private boolean mayBeLarge(ProposedCommand proposed) {
      Operation operation = proposed.operation();
      return batch.version() >= 3
          && settings.etcdApi()
          && (operation.hasTransaction() || operation.getDeleteRange().getComplete())
          && proposed.requestId() == null
          && !operation.getTransaction().hasReplay()
          && OperationInfo.compares(operation).stream().noneMatch(Compare::hasDocument)
          && OperationInfo.steps(operation).stream()
              .allMatch(step ->
                  step.hasDeleteRange()
                      ? step.getDeleteRange().getComplete()
                      : OperationInfo.of(step).scope() != OperationInfo.Scope.DOCUMENTS);
    }

    /** Undoes the writes of an operation that is rejected partway through. */
    private OperationResult atomically(Supplier<OperationResult> operation) {
      if (batch.hasSavepoint()) {
        // The operation is a step of a transaction, which a rejection undoes as a whole.
        return operation.get();
      }
      batch.setSavepoint();
      OperationResult result = operation.get();
      if (result.hasRejected()) {
        batch.rollBack();
      } else {
        batch.releaseSavepoint();
      }
      return result;
    }

    private OperationResult execute(ProposedCommand proposed, int ordinal) {
      requester = proposed.requester();
      return switch (proposed.command()) {
        case ClientOperation(Operation operation) -> {
          OperationResult outdated = aliases.checkConditions(operation);
          yield outdated != null ? outdated : execute(operation, proposed, ordinal);
        }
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
        case Command.Configure change -> done(() -> configure(change));
        case Command.SetReplicas(ReplicaSet next) ->
            done(() -> replicas = ClusterTable.setReplicas(next, batch));
        case Command.ChangeAuth change -> auth.change(change, requester, batch);
        case Command.Noop() -> Results.DONE;
      };
    }

    private void configure(Command.Configure change) {
      boolean wasRecording = settings.recordsPrevious();
      settings = ClusterTable.configure(change, settings, batch);
      if (settings.recordsPrevious() && !wasRecording) {
        HistoryBounds.startRecording(revisions.last(), batch);
      }
    }

    /** Executes a client's operation, or one step of its transaction. */
    private OperationResult execute(Operation operation, ProposedCommand proposed, int ordinal) {
      return switch (operation.getKindCase()) {
        case PUT -> kv.put(operation.getPut());
        case DELETE -> kv.delete(operation.getDelete());
        case GET -> kv.get(operation.getGet());
        case GET_RANGE -> atomically(() -> kv.getRange(operation.getGetRange(), 0));
        case DELETE_RANGE -> {
          DeleteRange range = operation.getDeleteRange();
          yield batch.budget().isLarge()
              ? atomically(() -> kv.deleteLargeRange(range, 0))
              : kv.deleteRange(range, range.getComplete());
        }
        case TRANSACTION -> transaction(operation.getTransaction(), proposed, ordinal);
        case LEASE_GRANT ->
            leases.grant(operation.getLeaseGrant(), derivedId(ordinal), requester.user());
        case LEASE_KEEP_ALIVE -> leases.keepAlive(operation.getLeaseKeepAlive(), requester);
        case LEASE_REVOKE -> leases.revoke(operation.getLeaseRevoke(), requester);
        case OPEN_SESSION -> {
          OpenSession open = operation.getOpenSession();
          long id = open.getSessionId() != 0 ? open.getSessionId() : derivedId(ordinal);
          yield sessions.open(open, id, requester.user(), batch, sessionLimits());
        }
        case CLOSE_SESSION -> sessions.close(operation.getCloseSession(), requester, batch);
        case RESOLVE -> sessions.resolve(operation.getResolve(), proposed, batch, sessionLimits());
        case COMPACT ->
            HistoryBounds.compact(operation.getCompact().getRevision(), revisions, batch);
        case CREATE_COLLECTION ->
            countCollection(
                1,
                documents.create(
                    operation.getCreateCollection(), derivedId(ordinal), collectionCount));
        case ALTER_COLLECTION -> atomically(() -> documents.alter(operation.getAlterCollection()));
        case DROP_COLLECTION -> countCollection(-1, documents.drop(operation.getDropCollection()));
        case SET_ALIAS -> aliases.set(operation.getSetAlias());
        case FENCE_COLLECTION -> aliases.fence(operation.getFenceCollection(), derivedId(ordinal));
        case PUT_DOCUMENTS -> atomically(() -> documents.put(operation.getPutDocuments()));
        case DELETE_DOCUMENTS -> atomically(() -> documents.delete(operation.getDeleteDocuments()));
        case UPDATE_DOCUMENTS -> atomically(() -> documents.update(operation.getUpdateDocuments()));
        case KIND_NOT_SET -> throw new AssertionError("operation was not validated");
      };
    }

    private OperationResult transaction(
        Transaction transaction, ProposedCommand proposed, int ordinal) {
      OperationResult foreignLease =
          leases.checkCompares(OperationInfo.compares(proposed.operation()), requester);
      if (foreignLease != null) {
        return foreignLease;
      }
      if (transaction.hasReplay() && batch.version() >= 2) {
        // The check below may read more of the change log than one operation is allowed to.
        batch.budget().fillEntry();
        OperationResult full =
            sessions.checkReplay(transaction.getReplay(), batch, sessionLimits());
        if (full != null) {
          return full;
        }
      }
      if (transaction.hasReplay() && !isStillUnanswered(transaction.getReplay())) {
        return OperationResult.newBuilder()
            .setTransaction(TransactionResult.getDefaultInstance())
            .build();
      }
      remainingDeletes = Limits.KEYS_PER_CHUNK;
      OperationResult result =
          atomically(() -> {
            var plan = new TransactionPlan(transaction, kv.keys(), batch);
            return batch.budget().isExhausted()
                ? batch.budget().rejection()
                : plan.run(
                    batch.budget().maxResultBytes(),
                    (step, usedBytes) -> executeStep(step, usedBytes, proposed, ordinal));
          });
      if (result.getTransaction().getSucceeded()) {
        transaction.getReplay().getRequestsList().forEach(this::recordReplayed);
      }
      return result;
    }

    private OperationResult executeStep(
        Operation step, long usedBytes, ProposedCommand proposed, int ordinal) {
      if (batch.budget().isExhausted()) {
        return batch.budget().rejection();
      }
      DeleteRange range = step.getDeleteRange();
      if (batch.budget().isLarge() && (step.hasGetRange() || step.hasDeleteRange())) {
        return step.hasGetRange()
            ? kv.getRange(step.getGetRange(), usedBytes)
            : kv.deleteLargeRange(range, usedBytes);
      }
      if (!step.hasDeleteRange() || range.getComplete()) {
        return execute(step, proposed, ordinal);
      }
      int limit = Math.min(range.getLimit(), remainingDeletes);
      OperationResult result = kv.deleteRange(range.toBuilder().setLimit(limit).build(), true);
      remainingDeletes -= result.getDeleteRange().getDeleted();
      return result;
    }

    /** Another epoch may reuse the counters of the change log, so the client must read it again. */
    private boolean isStillUnanswered(Replay replay) {
      return replay.getEpoch() == TermHistory.epochOf(batch.term())
          && changes.hasNoneOf(
              replay.getRequestsList().stream()
                  .map(RecordedRequest::getId)
                  .collect(Collectors.toSet()),
              replay.getNextChange(),
              state);
    }

    /** Makes later retries of a request return its original result, with a current revision. */
    private void recordReplayed(RecordedRequest request) {
      long revision = changes.hasDataChanges() ? batch.revision() : revisions.last();
      OperationResult result =
          request.hasResult()
              ? request.getResult().toBuilder()
                  .setRevision(revision)
                  .setObservedRevision(readRevision(request.getResult()))
                  .build()
              : null;
      RequestId id = request.getId();
      IdempotencyKey key = IdempotencyKey.of(request);
      if (key == null) {
        sessions.recordReplayed(id.getSessionId(), id.getSequence(), result, batch);
      } else if (result != null) {
        idempotency.recordIfAbsent(id.getUser(), key, result);
      }
    }

    /**
     * Returns the revision at which a transaction read keys, or 0 if it read none. The keys may
     * have changed before the replay, so a watch must fail instead of continuing from the replay.
     */
    private static long readRevision(OperationResult result) {
      return Results.steps(result).anyMatch(Results::isRead)
          ? AppliedCommand.stateRevision(result)
          : 0;
    }

    private static OperationResult done(Runnable effect) {
      effect.run();
      return Results.DONE;
    }

    /**
     * Derives the ID of a lease, session, collection or fence from the log index and the command's
     * position in its entry. The ID is unique within this log.
     */
    private long derivedId(int ordinal) {
      return batch.index() * Limits.ENTRY_COMMANDS + ordinal;
    }

    private ChangeLogRetention changeLimits() {
      return new ChangeLogRetention(
          settings.changeLogOperations(),
          settings.changeLogBytes(),
          settings.changeLogAgeMs(),
          settings.disksFull(),
          settings.etcdApi());
    }

    @Override
    public @Nullable OperationResult checkAttach(long leaseId) {
      return leases.checkAttach(leaseId, requester);
    }

    @Override
    public boolean keepsPrevious() {
      return settings.recordsPrevious() && !omitsPrevious;
    }

    @Override
    public void put(KeyValue record, ByteString value, @Nullable KeyValue old) {
      long previousLeaseId = old == null ? 0 : old.leaseId();
      if (record.leaseId() != previousLeaseId) {
        detach(record.key(), previousLeaseId);
        if (record.leaseId() != 0) {
          leases.attach(record.leaseId(), record.key());
        }
      }
      changes.put(record, value, batch);
      if (old != null) {
        recordPrevious(old);
      }
    }

    @Override
    public void deleted(KeyValue record, boolean expired) {
      detach(record.key(), record.leaseId());
      changes.delete(record.withoutValue(), expired, batch);
      recordPrevious(record);
    }

    private void recordPrevious(KeyValue old) {
      if (keepsPrevious()) {
        changes.previous(old, batch);
        previousBytes += old.value().size();
        omitsPrevious =
            batch.budget().isLarge() && batch.budget().bytesWritten() > MAX_LARGE_PREVIOUS_BYTES;
      } else if (omitsPrevious && omittedRevision != batch.revision()) {
        omittedRevision = batch.revision();
        batch.onRollBack(() -> omittedRevision = 0);
        HistoryBounds.startRecording(batch.revision(), batch);
      }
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

    /** Adjusts the number of collections unless the result is a rejection, and returns it. */
    private OperationResult countCollection(int change, OperationResult result) {
      if (!result.hasRejected()) {
        collectionCount += change;
        batch.onRollBack(() -> collectionCount -= change);
      }
      return result;
    }
  }
}
