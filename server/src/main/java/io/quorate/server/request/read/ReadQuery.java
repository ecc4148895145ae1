package io.quorate.server.request.read;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.command.Limits;
import io.quorate.command.Requester;
import io.quorate.document.SearchIndex;
import io.quorate.engine.StateView;
import io.quorate.lease.LeaseInfo;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.LeaseGet;
import io.quorate.proto.v1.LeaseListResult;
import io.quorate.proto.v1.ListChanges;
import io.quorate.proto.v1.MultiGetResult;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import java.util.List;
import java.util.Optional;

/** A read request that can be served from a single snapshot of this node's data. */
interface ReadQuery {
  int MAX_KEYS = 1000;
  long MAX_BYTES = 4L << 20;
  int MAX_LEASES = 1000;
  int MAX_LEASE_KEYS = 500;

  /**
   * Runs the query against a snapshot of the data and the search indexes, and stores the result in
   * the reply.
   */
  void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply);

  /** Returns whether the query may be too slow to run on the caller's thread. */
  boolean isLongRunning();

  /**
   * Converts a read request to a query. Scan requests are not supported. Throws {@code
   * INVALID_ARGUMENT} or {@code TOO_LARGE} if the request is invalid or exceeds a limit.
   */
  static ReadQuery of(ReadRequest request, RequestContext call) {
    return switch (request.getKindCase()) {
      case GET -> OperationQuery.of(Operation.newBuilder().setGet(request.getGet()), null);
      case MULTI_GET -> {
        if (request.getMultiGet().getKeysCount() > MAX_KEYS) {
          throw RequestException.tooLarge(
              request.getMultiGet().getKeysCount()
                  + " keys in one read; at most "
                  + MAX_KEYS
                  + " are allowed");
        }
        yield new MultiKey(
            request.getMultiGet().getKeysList().stream().map(ReadQuery::key).toList(),
            call.memory());
      }
      case GET_RANGE ->
          OperationQuery.of(Operation.newBuilder().setGetRange(request.getGetRange()), call.sink());
      case TRANSACTION ->
          OperationQuery.of(Operation.newBuilder().setTransaction(request.getTransaction()), null);
      case LEASE_GET -> new SingleLease(request.getLeaseGet(), requester(call));
      case LIST_LOCKS -> new LockListQuery(request.getListLocks(), requester(call));
      case USAGE -> new UsageQuery(request.getUsage(), call);
      case LEASE_LIST -> {
        long limit = Integer.toUnsignedLong(request.getLeaseList().getLimit());
        yield new Leases(
            request.getLeaseList().getPage(),
            limit == 0 ? MAX_LEASES : (int) Math.min(limit, MAX_LEASES),
            requester(call));
      }
      case LIST_COLLECTIONS, GET_DOCUMENTS, QUERY_DOCUMENTS, COUNT_DOCUMENTS, SEARCH_DOCUMENTS ->
          new Documents(request, call.deadline());
      case HISTORY -> new AvailableHistory();
      case LIST_CHANGES -> {
        ListChanges list = request.getListChanges();
        if (list.getAfterTerm() < 0 || list.getAfterIndex() < 0 || list.getFrom() < 0) {
          throw RequestException.invalid("term, index and counter must be less than 2^63");
        }
        yield new Changes(list);
      }
      case SCAN -> throw new IllegalArgumentException("a scan is not a query");
      case KIND_NOT_SET ->
          throw RequestException.invalid(
              "the read request is empty or has a type that this version does not support");
    };
  }

  private static Requester requester(RequestContext call) {
    Principal principal = call.caller().principal();
    return Requester.of(principal.user(), principal.restricted());
  }

  static Bytes key(ByteString wire) {
    if (wire.isEmpty() || wire.size() > Limits.KEY_BYTES) {
      throw RequestException.invalid(
          "key of " + wire.size() + " bytes; 1 to " + Limits.KEY_BYTES + " are allowed");
    }
    return Bytes.copyOf(wire);
  }

  /**
   * Converts a stored key-value pair to the result of a get, and reserves memory for it until the
   * reply is sent.
   */
  static GetResult result(Optional<KeyValue> found, RequestMemoryLimiter.Reservation memory) {
    found.ifPresent(record -> memory.grow(record.key().size() + record.value().size()));
    return found
        .map(record -> GetResult.newBuilder().setFound(true).setKv(record.toProto()).build())
        .orElseGet(GetResult::getDefaultInstance);
  }

  static io.quorate.proto.v1.LeaseInfo result(LeaseInfo lease) {
    return io.quorate.proto.v1.LeaseInfo.newBuilder()
        .setLeaseId(lease.leaseId())
        .setTtlMs(lease.ttlMs())
        .setRemainingMs(lease.remainingMs())
        .setKeys(lease.keys())
        .setOwner(lease.owner())
        .setFound(true)
        .build();
  }

  /** Reads several keys from the same snapshot, and returns the results in request order. */
  record MultiKey(List<Bytes> keys, RequestMemoryLimiter.Reservation memory) implements ReadQuery {
    /**
     * The number of keys to read from storage at once. The number is small because each value can
     * be up to 1.5 MiB, and values count toward the memory limit only after they have been read.
     */
    private static final int LOOKUP_BATCH_SIZE = 4;

    @Override
    public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
      var results = MultiGetResult.newBuilder();
      long bytes = 0;
      for (int from = 0; from < keys.size(); from += LOOKUP_BATCH_SIZE) {
        List<Bytes> batch = keys.subList(from, Math.min(keys.size(), from + LOOKUP_BATCH_SIZE));
        for (Optional<KeyValue> found : view.getAll(batch)) {
          bytes +=
              found.map(record -> (long) record.value().size() + record.key().size()).orElse(0L);
          if (bytes > MAX_BYTES) {
            throw RequestException.of(
                ErrorCode.RESULT_TOO_LARGE,
                Outcome.NOT_APPLIED,
                "the values of these keys exceed " + MAX_BYTES + " bytes; request fewer keys");
          }
          results.addResults(result(found, memory));
        }
      }
      reply.setMultiGet(results);
    }

    @Override
    public boolean isLongRunning() {
      // Clients ping with a read of no keys, which must not wait behind slow reads.
      return !keys.isEmpty();
    }
  }

  /** A query that lists collections, or that fetches, filters, counts or searches documents. */
  record Documents(ReadRequest request, Deadline deadline) implements ReadQuery {
    @Override
    public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
      switch (request.getKindCase()) {
        case LIST_COLLECTIONS ->
            reply.setCollections(view.collections(request.getListCollections(), indexes));
        case GET_DOCUMENTS -> reply.setDocuments(view.documents(request.getGetDocuments()));
        case QUERY_DOCUMENTS ->
            reply.mergeFrom(view.query(request.getQueryDocuments(), this::checkDeadline));
        case COUNT_DOCUMENTS ->
            reply.mergeFrom(view.count(request.getCountDocuments(), this::checkDeadline));
        default ->
            reply.setSearch(
                view.search(request.getSearchDocuments(), indexes, this::checkDeadline));
      }
    }

    /** Aborts the query with {@code TIMEOUT} if the caller's deadline has passed. */
    private void checkDeadline() {
      if (deadline.isPast()) {
        throw RequestException.timeout(
            Outcome.NOT_APPLIED,
            request.getSearchDocuments().getText().isEmpty()
                ? "the deadline passed while reading documents"
                : "the deadline passed during a full-text search, which is slow until recent writes"
                    + " are indexed; retry later or with a longer timeout");
      }
    }

    @Override
    public boolean isLongRunning() {
      return !request.hasGetDocuments() || request.getGetDocuments().getIdsCount() > 1;
    }
  }

  /**
   * A query that reads one page of the log of recent changes. The results do not include the
   * changed values.
   */
  record Changes(ListChanges request) implements ReadQuery {
    @Override
    public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
      reply.setChanges(view.changes(request));
    }

    @Override
    public boolean isLongRunning() {
      return true;
    }
  }

  /** A query that reports which past revisions are available. */
  record AvailableHistory() implements ReadQuery {
    @Override
    public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
      reply.setHistory(view.history());
    }

    @Override
    public boolean isLongRunning() {
      return false;
    }
  }

  /** A query that looks up one lease by its ID. */
  record SingleLease(LeaseGet request, Requester requester) implements ReadQuery {
    @Override
    public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
      long id = request.getLeaseId();
      reply.setLease(
          view.lease(id, requester)
              .map(ReadQuery::result)
              .orElseGet(() -> io.quorate.proto.v1.LeaseInfo.newBuilder().setLeaseId(id).build()));
      if (isLongRunning() && reply.getLease().getFound()) {
        view.leaseKeys(id, request.getAllKeys() ? Integer.MAX_VALUE : MAX_LEASE_KEYS, MAX_BYTES)
            .forEach(key -> reply.getLeaseBuilder().addAttachedKeys(key.toByteString()));
      }
      if (request.getAllKeys()
          && reply.getLease().getAttachedKeysCount() < reply.getLease().getKeys()) {
        throw RequestException.of(
            ErrorCode.RESULT_TOO_LARGE,
            Outcome.NOT_APPLIED,
            "the keys of lease %d exceed %d bytes; `quorate lease show` lists the first %d"
                .formatted(id, MAX_BYTES, MAX_LEASE_KEYS));
      }
    }

    @Override
    public boolean isLongRunning() {
      return request.getKeys() || request.getAllKeys();
    }
  }

  /** Lists one page of leases in ID order, along with the ID at which the next page starts. */
  record Leases(long from, int limit, Requester requester) implements ReadQuery {
    @Override
    public void execute(StateView view, SearchIndex indexes, ReadReply.Builder reply) {
      var leases = LeaseListResult.newBuilder();
      for (LeaseInfo lease : view.leases(from, limit + 1, requester)) {
        if (leases.getLeasesCount() < limit) {
          leases.addLeases(result(lease));
        } else {
          leases.setNextPage(lease.leaseId());
        }
      }
      reply.setLeases(leases);
    }

    @Override
    public boolean isLongRunning() {
      return true;
    }
  }
}
