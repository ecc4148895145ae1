package io.quorate.server.request.read;

import static io.quorate.command.KeyValueCodec.encode;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.KeyValue;
import io.quorate.command.KeyValueCodec;
import io.quorate.command.Limits;
import io.quorate.command.TooLargeException;
import io.quorate.document.NoSuchCollectionException;
import io.quorate.document.SearchIndex;
import io.quorate.engine.View;
import io.quorate.lease.LeaseInfo;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.LeaseListResult;
import io.quorate.proto.v1.ListChanges;
import io.quorate.proto.v1.MultiGetResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemory;
import java.util.List;
import java.util.Optional;

/** A question about the state that one look at a view answers. */
sealed interface Query {
  int MOST_KEYS = 1000;
  long MOST_BYTES = 4L << 20;
  int MOST_LEASES = 1000;

  /** Reads the view; the indexes go with it. */
  void answer(View view, SearchIndex indexes, ReadReply.Builder reply);

  /** It may take so long that it is kept off the caller's thread. */
  boolean isLong();

  /**
   * Of anything but a scan. Throws INVALID_ARGUMENT or TOO_LARGE for what can never be answered.
   */
  static Query of(ReadRequest request, RequestContext call) {
    return switch (request.getKindCase()) {
      case GET -> new One(key(request.getGet().getKey()), call.memory());
      case MULTI_GET -> {
        if (request.getMultiGet().getKeysCount() > MOST_KEYS) {
          throw RequestException.tooLarge(
              request.getMultiGet().getKeysCount()
                  + " keys in one read; at most "
                  + MOST_KEYS
                  + " are allowed");
        }
        yield new Several(
            request.getMultiGet().getKeysList().stream().map(Query::key).toList(), call.memory());
      }
      case LEASE_GET -> new OneLease(request.getLeaseGet().getLeaseId());
      case LEASE_LIST -> {
        long limit = Integer.toUnsignedLong(request.getLeaseList().getLimit());
        yield new Leases(
            request.getLeaseList().getFrom(),
            limit == 0 ? MOST_LEASES : (int) Math.min(limit, MOST_LEASES));
      }
      case LIST_COLLECTIONS, GET_DOCUMENTS, QUERY_DOCUMENTS, SEARCH_DOCUMENTS ->
          new Documents(request, call.deadline());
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
              "the read is empty, or of a kind that this version does not know");
    };
  }

  static Bytes key(ByteString wire) {
    if (wire.isEmpty() || wire.size() > Limits.KEY_BYTES) {
      throw RequestException.invalid(
          "key of " + wire.size() + " bytes; 1 to " + Limits.KEY_BYTES + " are allowed");
    }
    return KeyValueCodec.bytes(wire);
  }

  /**
   * Converts a record for a reply, and reserves the memory that it holds until the reply is sent.
   */
  static GetResult result(Optional<KeyValue> found, RequestMemory.Reservation memory) {
    found.ifPresent(record -> memory.grow(record.key().size() + record.value().size()));
    return found
        .map(record -> GetResult.newBuilder().setFound(true).setKv(encode(record)).build())
        .orElseGet(GetResult::getDefaultInstance);
  }

  private static io.quorate.proto.v1.LeaseInfo result(LeaseInfo lease) {
    return io.quorate.proto.v1.LeaseInfo.newBuilder()
        .setLeaseId(lease.leaseId())
        .setTtlMs(lease.ttlMs())
        .setRemainingMs(lease.remainingMs())
        .setKeys(lease.keys())
        .setFound(true)
        .build();
  }

  /** A key. */
  record One(Bytes key, RequestMemory.Reservation memory) implements Query {
    @Override
    public void answer(View view, SearchIndex indexes, ReadReply.Builder reply) {
      reply.setGet(result(view.get(key), memory));
    }

    @Override
    public boolean isLong() {
      return false;
    }
  }

  /** Keys of one state, in the order asked for. */
  record Several(List<Bytes> keys, RequestMemory.Reservation memory) implements Query {
    /** Values are read before their memory is reserved, and each may have 1 MiB. */
    private static final int AT_ONCE = 4;

    @Override
    public void answer(View view, SearchIndex indexes, ReadReply.Builder reply) {
      var results = MultiGetResult.newBuilder();
      long bytes = 0;
      for (int from = 0; from < keys.size(); from += AT_ONCE) {
        List<Bytes> some = keys.subList(from, Math.min(keys.size(), from + AT_ONCE));
        for (Optional<KeyValue> found : view.getAll(some)) {
          bytes +=
              found.map(record -> (long) record.value().size() + record.key().size()).orElse(0L);
          if (bytes > MOST_BYTES) {
            throw RequestException.tooLarge(
                "the values of these keys exceed " + MOST_BYTES + " bytes; ask for fewer keys");
          }
          results.addResults(result(found, memory));
        }
      }
      reply.setMultiGet(results);
    }

    @Override
    public boolean isLong() {
      return true;
    }
  }

  /** Something about collections or documents. */
  record Documents(ReadRequest request, Deadline deadline) implements Query {
    @Override
    public void answer(View view, SearchIndex indexes, ReadReply.Builder reply) {
      try {
        switch (request.getKindCase()) {
          case LIST_COLLECTIONS ->
              reply.setCollections(view.collections(request.getListCollections(), indexes));
          case GET_DOCUMENTS -> reply.setDocuments(view.documents(request.getGetDocuments()));
          case QUERY_DOCUMENTS ->
              reply.setDocuments(view.documents(request.getQueryDocuments(), this::checkTime));
          default ->
              reply.setSearch(view.search(request.getSearchDocuments(), indexes, this::checkTime));
        }
      } catch (TooLargeException e) {
        throw RequestException.tooLarge(String.valueOf(e.getMessage()));
      } catch (InvalidCommandException e) {
        throw RequestException.invalid(String.valueOf(e.getMessage()));
      } catch (NoSuchCollectionException e) {
        throw RequestException.notFound(String.valueOf(e.getMessage()));
      }
    }

    /** Nobody waits for the answer any more. */
    private void checkTime() {
      if (deadline.isPast()) {
        throw RequestException.timeout(
            Outcome.NOT_APPLIED, "the deadline passed while documents were read");
      }
    }

    @Override
    public boolean isLong() {
      return !request.hasGetDocuments() || request.getGetDocuments().getIdsCount() > 1;
    }
  }

  /** A page of the change log, without values. */
  record Changes(ListChanges request) implements Query {
    @Override
    public void answer(View view, SearchIndex indexes, ReadReply.Builder reply) {
      reply.setChanges(view.changes(request));
    }

    @Override
    public boolean isLong() {
      return true;
    }
  }

  /** A lease. */
  record OneLease(long id) implements Query {
    @Override
    public void answer(View view, SearchIndex indexes, ReadReply.Builder reply) {
      reply.setLease(
          view.lease(id)
              .map(Query::result)
              .orElseGet(() -> io.quorate.proto.v1.LeaseInfo.newBuilder().setLeaseId(id).build()));
    }

    @Override
    public boolean isLong() {
      return false;
    }
  }

  /** The first leases by id, and whether there are more. */
  record Leases(long from, int limit) implements Query {
    @Override
    public void answer(View view, SearchIndex indexes, ReadReply.Builder reply) {
      var leases = LeaseListResult.newBuilder();
      for (LeaseInfo lease : view.leases(from, limit + 1)) {
        if (leases.getLeasesCount() < limit) {
          leases.addLeases(result(lease));
        } else {
          leases.setNext(lease.leaseId());
        }
      }
      reply.setLeases(leases);
    }

    @Override
    public boolean isLong() {
      return true;
    }
  }
}
