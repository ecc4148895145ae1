package io.quorate.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnknownFieldSet;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.AlterCollection;
import io.quorate.proto.v1.CollectionCondition;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.CreateCollection;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.LeaseGrant;
import io.quorate.proto.v1.OpenSession;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.RecordedRequest;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.Replay;
import io.quorate.proto.v1.Resolve;
import io.quorate.proto.v1.SetAlias;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.UpdateDocuments;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Rejects operations that can never succeed, and normalizes the others.
 *
 * <p>The leader validates an operation before it proposes it, and every node does so again when it
 * decodes the log entry. The outcome must therefore depend only on the operation, and a normalized
 * operation must pass unchanged. Protobuf's unsigned numbers are negative in Java if they are too
 * large, so the checks include a lower bound.
 *
 * <p>A stricter check here would reject entries that are already logged. Add it to the server's
 * {@code WriteValidator} instead.
 */
public final class OperationValidator {
  private static final int VERSION_2_KEY_BYTES = 4096;
  private static final int VERSION_2_TRANSACTION_OPERATIONS = 512;

  /** Far enough from an overflow that no number of later writes reaches one. */
  private static final long MAX_COPIED_VERSION = 1L << 53;

  /** Whether the operation is served from a snapshot instead of being logged. */
  private final boolean readOnly;

  /** The number of transactions that enclose the current operation. */
  private int depth;

  /** The number of comparisons and steps in the transactions checked so far. */
  private int operations;

  /** The size of the keys, IDs and data checked so far, for the limit of a transaction. */
  private long bytes;

  /** The highest number of documents that the steps up to the current one can write. */
  private int documents;

  private OperationValidator(boolean readOnly) {
    this.readOnly = readOnly;
  }

  /**
   * Returns the normalized operation.
   *
   * @throws InvalidCommandException if the operation is invalid or too large
   */
  static Operation validate(Operation operation) {
    Operation normalized = new OperationValidator(false).normalize(operation);
    if (operation.getConditionsCount() == 0) {
      return normalized;
    }
    if (operation.getConditionsCount() > Limits.CONDITIONS) {
      throw new TooLargeException(
          "a write may use at most %s aliases and embedders".formatted(Limits.CONDITIONS));
    }
    Operation.Builder conditional = normalized.toBuilder().clearConditions();
    operation.getConditionsList().forEach(it -> conditional.addConditions(normalize(it)));
    return conditional.build();
  }

  private static CollectionCondition normalize(CollectionCondition condition) {
    DocumentValidator.checkCollectionName(condition.getCollection());
    if (condition.hasAlias()) {
      DocumentValidator.checkCollectionName(condition.getAlias());
    }
    return condition.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()).build();
  }

  /** Returns whether a valid operation may exceed the limits or the fields of entry version 2. */
  static boolean needsVersion3(Operation operation) {
    if (operation.getConditionsCount() > 0 || operation.getAlterCollection().getSameModel()) {
      return true;
    }
    int size = operation.getSerializedSize();
    if (!operation.hasTransaction() && size <= VERSION_2_KEY_BYTES) {
      return operation.getLeaseGrant().getTtlMs() > Limits.LEASE_TTL_MAX_MS
          || setsVersions(operation);
    }
    var keys = new ArrayList<ByteString>();
    OperationInfo.steps(operation).forEach(step -> keys.addAll(OperationInfo.of(step).keys()));
    for (Compare compare : OperationInfo.compares(operation)) {
      if (compare.getDocument().getDefinition()) {
        return true;
      }
      keys.addAll(
          List.of(compare.getKey(), compare.getEnd(), compare.getDocument().getCompare().getKey()));
    }
    return keys.stream().anyMatch(key -> key.size() > VERSION_2_KEY_BYTES)
        || OperationInfo.steps(operation).stream().anyMatch(OperationValidator::setsVersions)
        || count(operation.getTransaction()) > VERSION_2_TRANSACTION_OPERATIONS
        || (operation.hasTransaction() && size > Limits.TRANSACTION_BYTES);
  }

  private static boolean setsVersions(Operation step) {
    return step.getPutDocuments().getVersionsCount() > 0;
  }

  private static int count(Transaction transaction) {
    return transaction.getComparesCount()
        + Stream.concat(transaction.getThenList().stream(), transaction.getOtherwiseList().stream())
            .mapToInt(step -> 1 + (step.hasTransaction() ? count(step.getTransaction()) : 0))
            .sum();
  }

  /** Validates an operation that will be served from a snapshot, and therefore must not write. */
  public static Operation validateRead(Operation operation) {
    for (Operation step : OperationInfo.steps(operation)) {
      if (OperationInfo.of(step).effect() != OperationInfo.Effect.READ) {
        throw new InvalidCommandException(
            "a read-only transaction cannot contain writes; found " + OperationInfo.name(step));
      }
    }
    return new OperationValidator(true).normalize(operation);
  }

  private Operation normalize(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT -> {
        check(operation.getPut());
        yield operation;
      }
      case DELETE -> {
        checkKey(operation.getDelete().getKey());
        check(operation.getDelete().getPrecondition());
        yield operation;
      }
      case GET -> {
        checkKey(operation.getGet().getKey());
        checkAtRevision(operation.getGet().getAtRevision());
        yield operation;
      }
      case GET_RANGE -> {
        check(operation.getGetRange());
        checkAtRevision(operation.getGetRange().getAtRevision());
        yield operation;
      }
      case DELETE_RANGE ->
          Operation.newBuilder().setDeleteRange(normalize(operation.getDeleteRange())).build();
      case TRANSACTION ->
          Operation.newBuilder().setTransaction(normalize(operation.getTransaction())).build();
      case LEASE_GRANT -> {
        check(operation.getLeaseGrant());
        yield operation;
      }
      case OPEN_SESSION -> {
        check(operation.getOpenSession());
        yield operation;
      }
      case RESOLVE -> {
        check(operation.getResolve());
        yield operation;
      }
      case LEASE_KEEP_ALIVE, LEASE_REVOKE, CLOSE_SESSION, COMPACT -> operation;
      case CREATE_COLLECTION -> {
        var collection =
            DocumentValidator.normalize(operation.getCreateCollection().getCollection());
        yield Operation.newBuilder()
            .setCreateCollection(CreateCollection.newBuilder().setCollection(collection))
            .build();
      }
      case ALTER_COLLECTION ->
          Operation.newBuilder()
              .setAlterCollection(normalize(operation.getAlterCollection()))
              .build();
      case DROP_COLLECTION -> {
        DocumentValidator.checkCollectionName(operation.getDropCollection().getName());
        yield operation;
      }
      case SET_ALIAS -> {
        check(operation.getSetAlias());
        yield operation;
      }
      case FENCE_COLLECTION -> {
        var fence = operation.getFenceCollection();
        DocumentValidator.checkCollectionName(fence.getName());
        Limits.check("ttl_ms", fence.getTtlMs(), 1, Limits.FENCE_TTL_MAX_MS);
        yield operation;
      }
      case PUT_DOCUMENTS ->
          Operation.newBuilder().setPutDocuments(normalize(operation.getPutDocuments())).build();
      case DELETE_DOCUMENTS ->
          Operation.newBuilder()
              .setDeleteDocuments(normalize(operation.getDeleteDocuments()))
              .build();
      case UPDATE_DOCUMENTS ->
          Operation.newBuilder()
              .setUpdateDocuments(normalize(operation.getUpdateDocuments()))
              .build();
      case KIND_NOT_SET ->
          throw new InvalidCommandException(
              "the operation is empty or has a type that this version does not support");
    };
  }

  private void checkKey(ByteString key) {
    if (key.isEmpty()) {
      throw new InvalidCommandException("a key must have at least 1 byte");
    }
    checkSize("key", key, Limits.KEY_BYTES);
  }

  private void checkValue(ByteString value) {
    checkSize("value", value, Limits.VALUE_BYTES);
  }

  private void checkSize(String name, ByteString data, int max) {
    if (data.size() > max) {
      throw new TooLargeException(
          "%s has %s bytes, but at most %s are allowed".formatted(name, data.size(), max));
    }
    bytes += data.size();
  }

  private void check(Precondition precondition) {
    if (PreconditionCheck.isNone(precondition)) {
      return;
    }
    long version = precondition.getVersion();
    long createRevision = precondition.getCreateRevision();
    long revision = precondition.getRevision();
    if (version < 0
        || createRevision < 0
        || revision < 0
        || (precondition.getAbsent() && (version != 0 || createRevision != 0 || revision != 0))) {
      throw new InvalidCommandException(
          "invalid precondition: specify either absent, or a positive revision, version or"
              + " create revision");
    }
    if (depth > 0) {
      throw new InvalidCommandException(
          "operations in a transaction cannot have preconditions; use compares instead");
    }
  }

  private void check(Put put) {
    checkKey(put.getKey());
    checkValue(put.getValue());
    check(put.getPrecondition());
    if (put.hasTtlMs()) {
      Limits.check("ttl_ms", put.getTtlMs(), 1, Limits.KEY_TTL_MAX_MS);
    }
    if (put.hasTtlMs() && put.getLeaseId() != 0) {
      throw new InvalidCommandException("a key can have a time to live or a lease, but not both");
    }
    if (put.getKeepValue() && !put.getValue().isEmpty()) {
      throw new InvalidCommandException("a put that keeps the value cannot also specify one");
    }
    if (put.getKeepLease() && (put.hasTtlMs() || put.getLeaseId() != 0)) {
      throw new InvalidCommandException(
          "a put that keeps the lease cannot also specify a lease or a time to live");
    }
  }

  private void check(GetRange range) {
    checkBounds(range.getStart(), range.getEnd());
    if (range.getOrder() == GetRange.Order.UNRECOGNIZED) {
      throw new InvalidCommandException(
          "order " + range.getOrderValue() + " is not supported by this version");
    }
    checkNotNegative("min_revision", range.getMinRevision());
    checkNotNegative("max_revision", range.getMaxRevision());
    checkNotNegative("min_create_revision", range.getMinCreateRevision());
    checkNotNegative("max_create_revision", range.getMaxCreateRevision());
  }

  /** The bound directly after a key is one byte longer than that key. */
  private void checkBounds(ByteString start, ByteString end) {
    checkSize("range start", start, Limits.KEY_BYTES + 1);
    checkSize("range end", end, Limits.KEY_BYTES + 1);
  }

  private static void checkNotNegative(String name, long value) {
    Limits.check(name, value, 0, Long.MAX_VALUE);
  }

  private DeleteRange normalize(DeleteRange range) {
    if (range.getComplete() && range.getLimit() != 0) {
      throw new InvalidCommandException("a complete range delete cannot have a limit");
    }
    int limit = range.getLimit() == 0 ? Limits.KEYS_PER_CHUNK : range.getLimit();
    Limits.check("limit", limit, 1, Limits.KEYS_PER_CHUNK);
    checkBounds(range.getStart(), range.getEnd());
    Bytes start = Bytes.copyOf(range.getStart());
    Bytes end = Bytes.copyOf(range.getEnd());
    if (!end.isEmpty() && start.compareTo(end) >= 0) {
      throw new InvalidCommandException(
          "the range is empty: start " + start + " is not before end " + end);
    }
    return range.getComplete() ? range : range.toBuilder().setLimit(limit).build();
  }

  private Transaction normalize(Transaction transaction) {
    if (transaction.hasReplay() && (depth > 0 || readOnly)) {
      throw new InvalidCommandException("a nested or read-only transaction cannot replay requests");
    }
    if (++depth > Limits.TRANSACTION_DEPTH) {
      throw new TooLargeException(
          "transactions may be nested at most %s levels deep".formatted(Limits.TRANSACTION_DEPTH));
    }
    operations +=
        transaction.getComparesCount()
            + transaction.getThenCount()
            + transaction.getOtherwiseCount();
    if (operations == 0 && !readOnly && !transaction.hasReplay()) {
      throw new InvalidCommandException("a transaction needs at least one compare or operation");
    }
    if (operations > Limits.TRANSACTION_OPERATIONS) {
      throw new TooLargeException(
          "transaction has %s compares and operations, but at most %s are allowed"
              .formatted(operations, Limits.TRANSACTION_OPERATIONS));
    }
    var normalized = Transaction.newBuilder();
    for (Compare compare : transaction.getComparesList()) {
      normalized.addCompares(normalize(compare));
    }
    int documentsBefore = documents;
    normalized.addAllThen(normalizeBranch(transaction.getThenList()));
    int documentsAfterThen = documents;
    documents = documentsBefore;
    normalized.addAllOtherwise(normalizeBranch(transaction.getOtherwiseList()));
    documents = Math.max(documents, documentsAfterThen);
    depth--;
    if (bytes > Limits.TRANSACTION_REQUEST_BYTES) {
      throw new TooLargeException(
          "transaction has %s bytes, but at most %s are allowed"
              .formatted(bytes, Limits.TRANSACTION_REQUEST_BYTES));
    }
    if (transaction.hasReplay()) {
      check(transaction.getReplay());
      normalized.setReplay(transaction.getReplay());
    }
    return normalized.build();
  }

  private List<Operation> normalizeBranch(List<Operation> steps) {
    var normalized = new ArrayList<Operation>(steps.size());
    for (Operation step : steps) {
      if (step.getConditionsCount() > 0) {
        throw new InvalidCommandException("a step of a transaction cannot have conditions");
      }
      normalized.add(
          switch (OperationInfo.of(step).scope()) {
            case KEYS, KEY_RANGE, DOCUMENTS, TRANSACTION -> normalize(step);
            case COLLECTION, LEASE, SESSION, HISTORY ->
                throw new InvalidCommandException(
                    "a transaction may contain only operations on keys and documents; found "
                        + OperationInfo.name(step));
          });
    }
    if (documents > Limits.DOCUMENTS) {
      throw new TooLargeException(
          "a transaction may write or delete at most %s documents; found %s"
              .formatted(Limits.DOCUMENTS, documents));
    }
    return normalized;
  }

  private Compare normalize(Compare compare) {
    if (!compare.hasDocument()) {
      check(compare);
      return compare;
    }
    DocumentValidator.checkCollectionName(compare.getDocument().getCollection());
    Compare inner = compare.getDocument().getCompare();
    if (!compare.getDocument().getDefinition()) {
      check(inner);
    } else if (!inner.getKey().isEmpty() || inner.hasVersion()) {
      throw new InvalidCommandException("a collection has neither a key nor a version to compare");
    } else {
      check(inner.toBuilder().setKey(compare.getDocument().getCollectionBytes()).build());
    }
    if (compare.hasEnd() || inner.hasEnd()) {
      throw new InvalidCommandException("cannot compare a range of documents");
    }
    if (inner.hasValue() || inner.hasLeaseId()) {
      throw new InvalidCommandException(
          "cannot compare the %s of a document; only keys have one"
              .formatted(inner.hasValue() ? "value" : "lease"));
    }
    return Compare.newBuilder().setDocument(compare.getDocument()).build();
  }

  private void check(Compare compare) {
    long number =
        switch (compare.getTargetCase()) {
          case VERSION -> compare.getVersion();
          case REVISION -> compare.getRevision();
          case CREATE_REVISION -> compare.getCreateRevision();
          case LEASE_ID -> compare.getLeaseId();
          case EXISTS, VALUE -> 0;
          case DOCUMENT, TARGET_NOT_SET ->
              throw new InvalidCommandException(
                  "compare has no target, or has a target that this version does not support");
        };
    if (compare.getRelation() == Relation.UNRECOGNIZED) {
      throw new InvalidCommandException(
          "relation " + compare.getRelationValue() + " is not supported by this version");
    }
    if (compare.hasEnd()) {
      checkBounds(compare.getKey(), compare.getEnd());
    } else {
      checkKey(compare.getKey());
    }
    checkValue(compare.getValue());
    checkNotNegative("the operand of a comparison", number);
  }

  private static void check(Replay replay) {
    if (replay.getRequestsCount() > Limits.REPLAYED_REQUESTS) {
      throw new TooLargeException(
          "a transaction may replay at most %s requests; found %s"
              .formatted(Limits.REPLAYED_REQUESTS, replay.getRequestsCount()));
    }
    for (RecordedRequest request : replay.getRequestsList()) {
      if (IdempotencyKey.of(request) == null
          && (request.getId().getSessionId() <= 0 || request.getId().getSequence() <= 0)) {
        throw new InvalidCommandException(
            "a replayed request needs a session and a sequence, or an idempotency key");
      }
      if (request.hasResult()) {
        checkReplayed(request.getResult());
      }
    }
  }

  private static void checkReplayed(OperationResult result) {
    if (result.getKindCase() == OperationResult.KindCase.KIND_NOT_SET) {
      throw new InvalidCommandException(
          "the result is empty or has a type that this version does not support");
    }
    if (result.hasRejected()) {
      throw new InvalidCommandException("a rejected request cannot be replayed");
    }
    result.getTransaction().getResultsList().forEach(OperationValidator::checkReplayed);
    if (result.getResolve().hasResult()) {
      checkReplayed(result.getResolve().getResult());
    }
  }

  private static void check(LeaseGrant grant) {
    checkNotNegative("lease_id", grant.getLeaseId());
    Limits.check(
        "ttl_ms", grant.getTtlMs(), Limits.LEASE_TTL_MIN_MS, Limits.LOGGED_LEASE_TTL_MAX_MS);
  }

  private static void check(OpenSession open) {
    checkNotNegative("session_id", open.getSessionId());
    if (open.getClient().length() > Limits.CLIENT_NAME_BYTES) {
      throw new TooLargeException(
          "client name has %s characters, but the limit is %s"
              .formatted(open.getClient().length(), Limits.CLIENT_NAME_BYTES));
    }
  }

  /** Both numbers are 0 in a request that only looks up the result of an idempotency key. */
  private static void check(Resolve resolve) {
    long sessionId = resolve.getSessionId();
    long sequence = resolve.getSequence();
    if (sessionId < 0 || sequence < 0 || (sessionId == 0) != (sequence == 0)) {
      throw new InvalidCommandException(
          "resolve requires a positive session ID and sequence; found %s/%s"
              .formatted(sessionId, sequence));
    }
  }

  private static void check(SetAlias set) {
    DocumentValidator.checkCollectionName(set.getAlias());
    if (!set.getDrop()) {
      DocumentValidator.checkCollectionName(set.getCollection());
    } else if (!set.getCollection().isEmpty() || set.hasCopy()) {
      throw new InvalidCommandException("a request that drops an alias cannot also switch it");
    }
  }

  private static AlterCollection normalize(AlterCollection alter) {
    DocumentValidator.checkCollectionName(alter.getName());
    if (alter.getSameModel() && alter.getEmbedder().getSerializedSize() == 0) {
      throw new InvalidCommandException("same_model requires an embedder");
    }
    List<String> added = alter.getAddIndexesList();
    List<String> dropped = alter.getDropIndexesList();
    DocumentValidator.checkFieldNames("indexes", added, Limits.FIELD_INDEXES);
    DocumentValidator.checkFieldNames("indexes", dropped, Limits.FIELD_INDEXES);
    if (!Collections.disjoint(added, dropped)) {
      throw new InvalidCommandException("an index cannot be both added and dropped");
    }
    if (added.isEmpty()
        && dropped.isEmpty()
        && !alter.hasEmbedder()
        && !alter.hasCandidates()
        && !alter.hasQuantization()) {
      throw new InvalidCommandException(
          "specify indexes to add or drop, an embedder, candidates or quantization");
    }
    DocumentValidator.checkCandidates(alter.getCandidates());
    DocumentValidator.checkQuantization(alter.getQuantizationValue());
    // An empty message removes the embedder.
    return alter.getEmbedder().getSerializedSize() == 0
        ? alter
        : alter.toBuilder().setEmbedder(DocumentValidator.normalize(alter.getEmbedder())).build();
  }

  private PutDocuments normalize(PutDocuments put) {
    DocumentValidator.checkCollectionName(put.getCollection());
    check(put.getPrecondition());
    List<Document> normalized =
        put.getDocumentsList().stream().map(DocumentValidator::normalize).toList();
    checkBatch(normalized.size(), normalized.stream().mapToInt(Document::getSerializedSize).sum());
    if ((put.getVersionsCount() > 0 && put.getVersionsCount() != normalized.size())
        || put.getVersionsList().stream()
            .anyMatch(version -> version < 1 || version > MAX_COPIED_VERSION)) {
      throw new InvalidCommandException(
          "versions must be empty, or have a number from 1 to 2^53 for each document");
    }
    if (!PreconditionCheck.isNone(put.getPrecondition())) {
      var ids = new HashSet<String>();
      for (Document document : normalized) {
        if (!ids.add(document.getId())) {
          throw new InvalidCommandException(
              "document \"%s\" occurs twice; only an upsert may repeat an ID"
                  .formatted(document.getId()));
        }
      }
    }
    return put.toBuilder().clearEmbed().clearDocuments().addAllDocuments(normalized).build();
  }

  private DeleteDocuments normalize(DeleteDocuments delete) {
    DocumentValidator.checkCollectionName(delete.getCollection());
    check(delete.getPrecondition());
    List<String> ids = delete.getIdsList().stream().distinct().toList();
    ids.forEach(DocumentValidator::checkDocumentId);
    Fields filter = DocumentValidator.normalize(delete.getFilter(), true);
    var _ = Filter.of(filter);
    checkBatch(ids.size(), size(ids) + filter.getSerializedSize());
    boolean atomic = depth > 0 || !PreconditionCheck.isNone(delete.getPrecondition());
    return delete.toBuilder()
        .clearIds()
        .addAllIds(ids)
        .setFilter(filter)
        .setPartial(delete.getPartial() && !atomic)
        .build();
  }

  private UpdateDocuments normalize(UpdateDocuments update) {
    DocumentValidator.checkCollectionName(update.getCollection());
    check(update.getPrecondition());
    if (update.getPrecondition().getAbsent()) {
      throw new InvalidCommandException("an update cannot require that a document is absent");
    }
    List<String> ids = update.getIdsList();
    ids.forEach(DocumentValidator::checkDocumentId);
    if (new HashSet<>(ids).size() < ids.size()) {
      throw new InvalidCommandException("the document IDs of an update must be distinct");
    }
    Fields set = DocumentValidator.normalizeUpdate(update.getSet(), update.getUnsetList());
    checkBatch(ids.size(), size(ids) + set.getSerializedSize() + size(update.getUnsetList()));
    return update.toBuilder().setSet(set).build();
  }

  private static int size(List<String> texts) {
    return texts.stream().mapToInt(CodedOutputStream::computeStringSizeNoTag).sum();
  }

  private void checkBatch(int count, int size) {
    if (count > Limits.DOCUMENTS) {
      throw new InvalidCommandException(
          "operation has %s documents, but at most %s are allowed; split it into smaller batches"
              .formatted(count, Limits.DOCUMENTS));
    }
    if (size > Limits.TRANSACTION_BYTES) {
      throw new TooLargeException(
          "document operation has %s bytes, but at most %s are allowed; split it into smaller batches"
              .formatted(size, Limits.TRANSACTION_BYTES));
    }
    documents += count;
    bytes += size;
  }

  private void checkAtRevision(long revision) {
    if (revision != 0 && !readOnly) {
      throw new InvalidCommandException(
          "a write cannot read at a past revision; use a read or a read-only transaction");
    }
  }
}
