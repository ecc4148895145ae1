package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Filter;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.Value;
import io.quorate.proto.v1.Values;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a node with a 256 MiB heap survives the largest allowed request of every kind. The
 * stored data is chosen to make the requests as expensive as possible. Each request is sent once on
 * its own, and then from 64 connections concurrently.
 */
@Tag(Tier.STORAGE)
class LargestRequestsIT {
  private static final int CLIENTS = 64;
  private static final int TIMEOUT_MS = 30_000;
  private static final String OK = "OK";
  private static final String TOO_LARGE = "TOO_LARGE";
  private static final ByteString MEBIBYTE = ByteString.copyFrom(new byte[1 << 20]);

  private final ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @SuppressWarnings("NullAway.Init") // The method onOneNode sets this field.
  private Cluster cluster;

  @SuppressWarnings("NullAway.Init")
  private ClusterNode node;

  /** Sends a request on the connection with the given index, and returns "OK" or the error code. */
  private interface Sender {
    String send(int client) throws Exception;
  }

  private interface Steps {
    void run() throws Exception;
  }

  @AfterEach
  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    http.shutdownNow();
    threads.shutdownNow();
  }

  private void onOneNode(String name, Steps steps) throws Exception {
    Cluster.named("largest-" + name)
        .nodes(1)
        .heap("256m")
        .run(started -> {
          cluster = started;
          node = started.leader();
          for (int i = 0; i < CLIENTS; i++) {
            channels.add(
                Grpc.newChannelBuilder(node.address(), InsecureChannelCredentials.create())
                    .maxInboundMessageSize(16 << 20)
                    .build());
          }
          steps.run();
        });
  }

  @Test
  void documentsWithManyIndexRecords() throws Exception {
    onOneNode(
        "indexed",
        () -> {
          var documents = cluster.client().collection("c");
          documents.create(CollectionOptions.documents().withIndexes("f0"));
          String groups = join(256, Integer::toString);
          IntFunction<String> document =
              i -> "{\"id\":\"%s\",\"metadata\":{\"f0\":[%s]}}".formatted(id(i), groups);
          post(
              "put of 256,000 index records",
              TOO_LARGE,
              "documents",
              "\"documents\":[" + join(1000, document) + "]");

          Fields tags = lists(1, 256, i -> Value.newBuilder().setText("%036d".formatted(i)));
          List<String> labels = IntStream.range(0, 256).mapToObj("%036d"::formatted).toList();
          var all =
              IntStream.range(0, 1000)
                  .mapToObj(i -> io.quorate.client.Document.of(id(i)).with("f0", labels))
                  .toList();
          assertEquals(1000, documents.upsertAll(all).versions().size());
          grpc(
              "upsert over heavy documents",
              TOO_LARGE,
              write(put(0, 1000, Fields.getDefaultInstance())));
          grpc("largest put that fits", OK, write(put(0, 25, tags)));
          List<String> ids = IntStream.range(0, 1000).mapToObj(LargestRequestsIT::id).toList();
          var delete = Operation.newBuilder();
          delete.getDeleteDocumentsBuilder().setCollection("c").addAllIds(ids);
          grpc("atomic delete", TOO_LARGE, write(delete));
          var transaction = Operation.newBuilder();
          transaction
              .getTransactionBuilder()
              .addThenBuilder()
              .setDeleteDocuments(delete.getDeleteDocuments());
          grpc("delete in a transaction", TOO_LARGE, write(transaction));
          assertEquals(
              ids, documents.getAll(ids).documents().stream().map(found -> found.id()).toList());
          grpc("list collections", OK, read(read -> read.getListCollectionsBuilder()));
          post(
              "query by index",
              OK,
              "query",
              "\"limit\":1000,\"filter\":{\"f0\":\"%036d\"}".formatted(1));

          assertEquals(250, documents.delete(ids.subList(0, 250)).deleted());
          post("delete", OK, "delete", "\"ids\":[" + join(500, i -> '"' + id(i) + '"') + "]");
          // One request deletes only as many documents as the work limit allows.
          documents.delete(ids.subList(0, 500));
          assertEquals(500, documents.describe().orElseThrow().documents());
          assertEquals(500, documents.deleteWhere(Filter.eq("f0", "%036d".formatted(1))).deleted());
        });
  }

  @Test
  void documentsWithManyValues() throws Exception {
    onOneNode(
        "values",
        () -> {
          var documents = cluster.client().collection("c");
          documents.create(
              CollectionOptions.vectors(4096, DistanceMetric.DOT).withTextFields("text"));
          Fields nulls = lists(99, 1000, _ -> Value.newBuilder());
          grpc("put of 2 MiB of nulls", TOO_LARGE, write(put(0, 10, nulls)));
          grpc("put of long lists", OK, write(put(0, 1, nulls)));
          var many = Fields.newBuilder();
          for (int i = 0; i < 80_000; i++) {
            many.addFieldsBuilder().setName(Integer.toString(i, 36)).getValueBuilder().setText("x");
          }
          grpc("put of many fields", OK, write(put(1, 2, many.build())));
          String fields = join(80_000, i -> "\"" + Integer.toString(i, 36) + "\":\"x\"");
          post(
              "put of many fields",
              OK,
              "documents",
              "\"documents\":[{\"id\":\"a\",\"metadata\":{" + fields + "}}]");
          post(
              "4 MiB of empty objects",
              TOO_LARGE,
              "query",
              "\"filter\":{\"$or\":[" + join(1_300_000, _ -> "{}") + "]}");
          String vector = join(4096, i -> "0.1234");
          post(
              "put of vectors",
              OK,
              "documents",
              "\"documents\":["
                  + join(120, i -> "{\"id\":\"v%d\",\"vector\":[%s]}".formatted(i, vector))
                  + "]");
          for (int i = 2; i < 20; i++) {
            assertEquals(OK, unary(0, write(put(i, i + 1, nulls))));
          }
          grpc(
              "get of dense documents",
              OK,
              read(read ->
                  read.getGetDocumentsBuilder()
                      .setCollection("c")
                      .addAllIds(List.of(id(2), id(3), id(4)))));
          grpc(
              "query of dense documents",
              OK,
              read(read -> read.getQueryDocumentsBuilder().setCollection("c").setLimit(1000)));
          post("query of dense documents", OK, "query", "\"limit\":1000,\"vectors\":true");
          post(
              "vector search",
              OK,
              "search",
              "\"limit\":120,\"vectors\":true,\"vector\":[" + vector + "]");

          var text = Fields.newBuilder();
          text.addFieldsBuilder()
              .setName("text")
              .getValueBuilder()
              .setText(join(200_000, i -> Integer.toString(i, 36)).replace(',', ' '));
          grpc("put of long texts", OK, write(put(20, 22, text.build())));
          // A search waits for the index, which may take longer than the timeout of read().
          documents.withTimeout(Duration.ofMinutes(2)).search("abc", 1);
          grpc(
              "full-text search",
              OK,
              read(read ->
                  read.getSearchDocumentsBuilder()
                      .setCollection("c")
                      .setText("abc")
                      .setLimit(1000)));
          var escaped = Fields.newBuilder();
          escaped
              .addFieldsBuilder()
              .setName("raw")
              .getValueBuilder()
              .setText("\u0001".repeat(1_000_000));
          for (int i = 30; i < 34; i++) {
            assertEquals(OK, unary(0, write(put(i, i + 1, escaped.build()))));
          }
          post(
              "query of text that JSON escapes",
              OK,
              "query",
              "\"filter\":{\"raw\":{\"$exists\":true}}");
          String filter = join(99, i -> "{\"f%d\":1}".formatted(i));
          post(
              "delete with a large filter",
              OK,
              "delete",
              "\"ids\":["
                  + join(3, i -> '"' + id(2 + i) + '"')
                  + "],\"filter\":{\"$or\":["
                  + filter
                  + "]}");
          documents.drop();
        });
  }

  @Test
  void keys() throws Exception {
    onOneNode(
        "keys",
        () -> {
          var grant = Operation.newBuilder();
          grant.getLeaseGrantBuilder().setLeaseId(7).setTtlMs(3_600_000);
          assertEquals(OK, unary(0, write(grant)));
          var put = Operation.newBuilder();
          for (int i = 0; i < 100; i++) {
            put.getPutBuilder().setKey(longKey(i)).setValue(MEBIBYTE).setLeaseId(i < 50 ? 7 : 0);
            assertEquals(OK, unary(0, write(put)));
          }
          var small =
              IntStream.range(0, 200_000)
                  .mapToObj(i -> Bytes.utf8("s" + Integer.toString(i, 36)))
                  .toList();
          cluster
              .client()
              .kv()
              .putAll(small.stream().collect(Collectors.toMap(key -> key, _ -> Bytes.utf8(""))));
          assertTrue(
              cluster.client().kv().getAll(small.subList(0, 2500)).stream()
                  .allMatch(found -> found.isPresent()));
          put.getPutBuilder().setReturnPrevious(true);
          grpc("put that returns the previous value", OK, write(put));
          var transaction = Operation.newBuilder();
          for (int i = 98; i < 100; i++) {
            transaction
                .getTransactionBuilder()
                .addThenBuilder()
                .getPutBuilder()
                .setKey(longKey(i))
                .setValue(MEBIBYTE.substring(4096))
                .setReturnPrevious(true);
          }
          grpc("largest transaction", OK, write(transaction));
          var compares = Operation.newBuilder();
          for (int i = 0; i < 512; i++) {
            compares
                .getTransactionBuilder()
                .addComparesBuilder()
                .setKey(longKey(i % 100))
                .setExists(true);
          }
          grpc("compares of large values", TOO_LARGE, write(compares));
          grpc(
              "range of large values", "RESULT_TOO_LARGE", read(read -> read.getGetRangeBuilder()));
          grpc(
              "sort of large values",
              OK,
              read(read ->
                  read.getGetRangeBuilder()
                      .setEnd(longKey(30))
                      .setOrder(GetRange.Order.VALUE)
                      .setDescending(true)
                      .setLimit(3)));
          grpc("largest range", OK, read(read -> read.getGetRangeBuilder().setLimit(14)));
          grpc("get", OK, read(read -> read.getGetBuilder().setKey(longKey(1))));
          grpc(
              "multi-get of 4 MB of keys",
              OK,
              read(read ->
                  IntStream.range(97, 1097)
                      .forEach(i -> read.getMultiGetBuilder().addKeys(longKey(i)))));
          grpc(
              "multi-get of large values",
              "RESULT_TOO_LARGE",
              read(read ->
                  IntStream.range(0, 100)
                      .forEach(i -> read.getMultiGetBuilder().addKeys(longKey(i)))));
          var frame = ClientFrame.newBuilder();
          IntStream.range(0, 512)
              .forEach(i ->
                  frame.addRequests(
                      read(read -> read.getGetBuilder().setKey(longKey(i % 64))).toBuilder()
                          .setId(i)));
          run(
              "frame of 512 gets",
              Set.of(OK, "OVERLOADED"),
              client -> stream(client, frame.build()));
          // The node serves only the first gets of such a frame. The client retries the others.
          var kv = cluster.client().kv().withTimeout(Duration.ofMinutes(1)).async();
          IntStream.range(0, 98)
              .mapToObj(i -> kv.get(Bytes.of(longKey(i).toByteArray())))
              .toList()
              .forEach(get -> assertEquals(1 << 20, get.join().kv().orElseThrow().value().size()));
          for (String start : List.of("k", "s")) {
            ScanRequest scan =
                ScanRequest.newBuilder()
                    .setStart(ByteString.copyFromUtf8(start))
                    .setPageBytes(4 << 20)
                    .build();
            grpc("scan from " + start, OK, read(read -> read.setScan(scan)));
          }
          grpc("list leases", OK, read(read -> read.getLeaseListBuilder()));
          String set = "{\"key\":\"h\",\"value\":\"%s\"}".formatted("\\u0001".repeat(690_000));
          run("HTTP set", Set.of(OK), _ -> http("/kv/set", set));
          run("HTTP get", Set.of(OK), _ -> http("/kv/get/h", ""));
          var revoke = Operation.newBuilder();
          revoke.getLeaseRevokeBuilder().setLeaseId(7);
          assertEquals(OK, unary(0, write(revoke)));
          var range = Operation.newBuilder();
          range.getDeleteRangeBuilder().setStart(longKey(75)).setUnbounded(true);
          grpc("range delete", OK, write(range));
          cluster.client().kv().deletePrefix("k");
          assertTrue(cluster.client().kv().get(Bytes.of(longKey(74).toByteArray())).kv().isEmpty());
        });
  }

  private void grpc(String name, String expected, Request request) throws Exception {
    ClientFrame frame = ClientFrame.newBuilder().addRequests(request).build();
    run(
        "gRPC " + name,
        Set.of(expected),
        client -> client % 2 == 0 ? stream(client, frame) : unary(client, request));
  }

  private void post(String name, String expected, String call, String fields) throws Exception {

    run(
        "HTTP " + name,
        Set.of(expected),
        _ -> http("/v1/collections/c/" + call, "{" + fields + "}"));
  }

  private void run(String name, Set<String> expected, Sender sender) throws Exception {
    long startNanos = System.nanoTime();
    String first = sender.send(0);
    assertTrue(expected.contains(first), name + " alone: " + first);
    List<Callable<String>> calls =
        IntStream.range(0, CLIENTS).<Callable<String>>mapToObj(i -> () -> sender.send(i)).toList();
    Map<String, Integer> outcomes = new TreeMap<>();
    for (Future<String> outcome : threads.invokeAll(calls)) {
      outcomes.merge(outcome.get(), 1, Integer::sum);
    }
    System.out.printf(
        "%s: %s in %d ms%n",
        name, outcomes, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
    assertTrue(node.isRunning(), name + " killed the node");
    outcomes.keySet().removeAll(expected);
    outcomes.keySet().removeAll(Set.of("OVERLOADED", "TIMEOUT"));
    assertEquals(Map.of(), outcomes, name);
  }

  private String unary(int client, Request request) {
    var stub = KvGrpc.newBlockingStub(channels.get(client));
    try {
      if (request.hasWrite()) {
        return outcome(stub.write(request.getWrite()));
      }
      stub.read(request.getRead());
      return OK;
    } catch (RuntimeException e) {
      return outcome(e);
    }
  }

  /**
   * Sends a batch of requests as one message on a gRPC stream, and returns "OK" or the error code
   * of the last reply.
   */
  private String stream(int client, ClientFrame frame) throws Exception {
    var result = new CompletableFuture<String>();
    StreamObserver<ClientFrame> requests =
        KvGrpc.newStub(channels.get(client)).stream(
            new StreamObserver<>() {
              private String last = "no reply";

              @Override
              public void onNext(ServerFrame replies) {
                for (Reply reply : replies.getRepliesList()) {
                  last =
                      reply.hasError()
                          ? reply.getError().getCode().name()
                          : outcome(reply.getWrite());
                }
              }

              @Override
              public void onError(Throwable failure) {
                result.complete(outcome(failure));
              }

              @Override
              public void onCompleted() {
                result.complete(last);
              }
            });
    requests.onNext(frame);
    requests.onCompleted();
    return result.get(2, TimeUnit.MINUTES);
  }

  private String http(String path, String body) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.http() + path))
            .timeout(Duration.ofMinutes(2));
    if (!body.isEmpty()) {
      request
          .header("Content-Type", "application/json")
          .POST(HttpRequest.BodyPublishers.ofString(body));
    }
    HttpResponse<String> response =
        http.send(
            request.build(),
            head ->
                head.statusCode() == 200
                    ? HttpResponse.BodySubscribers.replacing(OK)
                    : HttpResponse.BodyHandlers.ofString().apply(head));
    return List.of(TOO_LARGE, "OVERLOADED", "TIMEOUT").stream()
        .filter(response.body().toUpperCase(java.util.Locale.ROOT)::contains)
        .findFirst()
        .orElse(response.body());
  }

  private static String outcome(WriteReply reply) {
    return reply.getResult().hasRejected() ? reply.getResult().getRejected().getCode().name() : OK;
  }

  private static String outcome(Throwable failure) {
    Error error = StatusDetails.error(Status.trailersFromThrowable(failure));
    return error == null ? failure.toString() : error.getCode().name();
  }

  private static Request write(Operation.Builder operation) {
    return Request.newBuilder()
        .setWrite(WriteRequest.newBuilder().setOperation(operation).setTimeoutMs(TIMEOUT_MS))
        .build();
  }

  private static Request read(Consumer<ReadRequest.Builder> kind) {
    var read = ReadRequest.newBuilder();
    read.getOptionsBuilder().setTimeoutMs(3_000);
    kind.accept(read);
    return Request.newBuilder().setRead(read).build();
  }

  private static Operation.Builder put(int from, int to, Fields metadata) {
    var operation = Operation.newBuilder();
    var put = operation.getPutDocumentsBuilder().setCollection("c");
    for (int i = from; i < to; i++) {
      put.addDocuments(Document.newBuilder().setId(id(i)).setMetadata(metadata));
    }
    return operation;
  }

  private static Fields lists(int fields, int values, IntFunction<Value.Builder> value) {
    var list = Values.newBuilder();
    IntStream.range(0, values).forEach(i -> list.addValues(value.apply(i)));
    Value built = Value.newBuilder().setList(list).build();
    var metadata = Fields.newBuilder();
    IntStream.range(0, fields)
        .forEach(i -> metadata.addFieldsBuilder().setName("f" + i).setValue(built));
    return metadata.build();
  }

  private static String id(int number) {
    return "%0200d".formatted(number);
  }

  private static ByteString longKey(int number) {
    return ByteString.copyFromUtf8("k%04095d".formatted(number));
  }

  private static String join(int count, IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(","));
  }
}
