package io.quorate.cli;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.quorate.command.InvalidCommandException;
import io.quorate.document.NoSuchCollectionException;
import io.quorate.document.SearchIndex;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LeaseInfo;
import io.quorate.proto.v1.LeaseListResult;
import io.quorate.proto.v1.MultiGetResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;

/** The key-value service of one fake node. */
final class FakeKv extends KvGrpc.KvImplBase {
  /** The maximum number of keys per scan page. It is small so that tests exercise paging. */
  private static final int PAGE_SIZE = 7;

  private final FakeCluster cluster;
  private final String node;

  FakeKv(FakeCluster cluster, String node) {
    this.cluster = cluster;
    this.node = node;
  }

  @Override
  public StreamObserver<ClientFrame> stream(StreamObserver<ServerFrame> replies) {
    replies.onNext(ServerFrame.newBuilder().setTopology(cluster.topology(node)).build());
    return new StreamObserver<>() {
      @Override
      public void onNext(ClientFrame frame) {
        var response = ServerFrame.newBuilder();
        for (var request : frame.getRequestsList()) response.addReplies(handle(request));
        replies.onNext(response.build());
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        replies.onCompleted();
      }
    };
  }

  private Reply handle(Request request) {
    var reply = Reply.newBuilder().setId(request.getId());
    var failure = cluster.failure(request);
    if (failure.isPresent()) return reply.setError(failure.get()).build();
    return switch (request.getKindCase()) {
      case WRITE -> {
        try {
          yield reply.setWrite(write(request.getWrite())).build();
        } catch (InvalidCommandException e) {
          yield reply.setError(invalid(e)).build();
        }
      }
      case READ -> {
        try {
          yield reply.setRead(read(request.getRead())).build();
        } catch (InvalidCommandException e) {
          yield reply.setError(invalid(e)).build();
        } catch (NoSuchCollectionException e) {
          yield reply.setError(error(ErrorCode.NOT_FOUND, e)).build();
        }
      }
      case KIND_NOT_SET -> reply.setError(Error.getDefaultInstance()).build();
    };
  }

  private static Error invalid(InvalidCommandException failure) {
    return error(ErrorCode.INVALID_ARGUMENT, failure);
  }

  private static Error error(ErrorCode code, RuntimeException failure) {
    return Error.newBuilder()
        .setCode(code)
        .setOutcome(Outcome.NOT_APPLIED)
        .setMessage(String.valueOf(failure.getMessage()))
        .build();
  }

  private WriteReply write(WriteRequest request) {
    var result =
        cluster
            .store()
            .write(request.getSessionId(), request.getSequence(), request.getOperation());
    return WriteReply.newBuilder()
        .setResult(result)
        .setToken(token())
        .setConcern(request.getConcern())
        .addAcknowledgedBy("n1")
        .addAcknowledgedBy("n2")
        .setNode(cluster.admin().leader())
        .build();
  }

  private ReadReply read(ReadRequest request) {
    var reply = ReadReply.newBuilder().setHeader(responseHeader());
    return switch (request.getKindCase()) {
      case GET -> reply.setGet(cluster.get(node, request.getGet().getKey())).build();
      case MULTI_GET -> {
        var results = MultiGetResult.newBuilder();
        request
            .getMultiGet()
            .getKeysList()
            .forEach(key -> results.addResults(cluster.get(node, key)));
        yield reply.setMultiGet(results).build();
      }
      case SCAN -> reply.setScan(page(request.getScan())).build();
      case LEASE_LIST ->
          reply
              .setLeases(
                  LeaseListResult.newBuilder()
                      .addAllLeases(
                          cluster.store().read(view -> view.leases(0, 1000)).stream()
                              .map(FakeKv::lease)
                              .toList()))
              .build();
      case LIST_COLLECTIONS, GET_DOCUMENTS, QUERY_DOCUMENTS, COUNT_DOCUMENTS, SEARCH_DOCUMENTS ->
          cluster.store().read(view -> documents(view, request, reply)).build();
      case LEASE_GET,
          LIST_CHANGES,
          HISTORY,
          LIST_LOCKS,
          GET_RANGE,
          TRANSACTION,
          USAGE,
          KIND_NOT_SET ->
          throw new IllegalArgumentException("this read type is not implemented by the fake");
    };
  }

  private static ReadReply.Builder documents(
      StateView view, ReadRequest request, ReadReply.Builder reply) {
    return switch (request.getKindCase()) {
      case LIST_COLLECTIONS ->
          reply.setCollections(view.collections(request.getListCollections(), SearchIndex.NONE));
      case GET_DOCUMENTS -> reply.setDocuments(view.documents(request.getGetDocuments()));
      case QUERY_DOCUMENTS -> reply.mergeFrom(view.query(request.getQueryDocuments(), () -> {}));
      case COUNT_DOCUMENTS -> reply.mergeFrom(view.count(request.getCountDocuments(), () -> {}));
      default ->
          reply.setSearch(view.search(request.getSearchDocuments(), SearchIndex.NONE, () -> {}));
    };
  }

  private static LeaseInfo lease(io.quorate.lease.LeaseInfo lease) {
    return LeaseInfo.newBuilder()
        .setFound(true)
        .setLeaseId(lease.leaseId())
        .setTtlMs(lease.ttlMs())
        .setRemainingMs(lease.remainingMs())
        .setKeys(lease.keys())
        .build();
  }

  @Override
  public void read(ReadRequest request, StreamObserver<ReadReply> reply) {
    var failure = cluster.failure(Request.newBuilder().setRead(request).build());
    if (failure.isPresent()) {
      FakeAdmin.reject(reply, failure.get());
      return;
    }
    reply.onNext(read(request));
    reply.onCompleted();
  }

  // The page token is the first key of the next page.
  private ScanPage page(ScanRequest request) {
    var start = request.getPage().isEmpty() ? request.getStart() : request.getPage();
    var all = cluster.store().range(start, request.getEnd());
    var limit = request.getLimit() == 0 ? PAGE_SIZE : Math.min(PAGE_SIZE, request.getLimit());
    var page = ScanPage.newBuilder();
    all.stream()
        .limit(limit)
        .map(kv -> request.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv)
        .forEach(page::addKvs);
    if (request.getCountOnly()) page.setCount(page.getKvsCount()).clearKvs();
    if (all.size() > limit)
      page.setNextPage(
          all.stream().skip(limit).findFirst().map(KeyValue::getKey).orElse(ByteString.EMPTY));
    return page.build();
  }

  private ResponseHeader responseHeader() {
    return ResponseHeader.newBuilder()
        .setNode(node)
        .setRole(node.equals("n1") ? "leader" : "follower")
        .setEpoch(1)
        .setTerm(3)
        .setAppliedIndex(cluster.store().index())
        .setReadIndex(cluster.store().index())
        .setMethod("read_index")
        .setToken(token())
        .build();
  }

  private ConsistencyToken token() {
    return ConsistencyToken.newBuilder()
        .setGroup(ByteString.copyFromUtf8("group"))
        .setEpoch(1)
        .setTerm(3)
        .setIndex(cluster.store().index())
        .build();
  }
}
