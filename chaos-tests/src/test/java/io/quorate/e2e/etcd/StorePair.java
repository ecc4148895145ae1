package io.quorate.e2e.etcd;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.util.JsonFormat;
import io.grpc.MethodDescriptor;
import io.quorate.etcd.proto.CompactionRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.TxnRequest;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;

/**
 * Sends each request to both stores at once, and records the differences between their replies and
 * the outcomes that were reached. Not thread-safe.
 */
final class StorePair {
  private static final int MAX_REPORTED_CHARACTERS = 2_000;

  private static final JsonFormat.Printer COMPACT_JSON =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  /** Spellings of a request that the gateway must treat alike. */
  private static final List<JsonFormat.Printer> PRINTERS =
      List.of(
          COMPACT_JSON,
          COMPACT_JSON.printingEnumsAsInts(),
          COMPACT_JSON.alwaysPrintFieldsWithNoPresence(),
          JsonFormat.printer());

  final Endpoint etcd;
  final Endpoint quorate;

  private final SplittableRandom random;
  private final Multiset<String> outcomes = HashMultiset.create();
  private final Set<Long> transactionRevisions = new HashSet<>();

  /** The first example of each kind of difference. */
  private final Map<String, String> differences = new LinkedHashMap<>();

  private int requests;
  private long revision = 1;
  private long compactRevision;

  StorePair(Endpoint etcd, Endpoint quorate, SplittableRandom random) {
    this.etcd = etcd;
    this.quorate = quorate;
    this.random = random;
  }

  /** The first replies of both stores to a request, before normalization. */
  record Replies(ObjectNode etcd, ObjectNode quorate) {}

  /** Compares the first replies to a request. One in six requests goes through the gateways. */
  Replies call(MethodDescriptor<?, ?> method, Message request) {
    var name = requireNonNull(method.getBareMethodName());
    boolean gateway = random.nextInt(6) == 0;
    Function<Endpoint, ReplyStream> send =
        gateway ? throughGateway(name, request) : store -> store.call(method, request);
    var first = send.apply(etcd);
    var second = send.apply(quorate);
    var replies = new Replies(first.next(), second.next());
    if (method.getType() == MethodDescriptor.MethodType.SERVER_STREAMING) {
      first.close();
      second.close();
    }
    countRequest();
    compare(
        name,
        request,
        KnownDifferences.normalize(request, replies.etcd),
        KnownDifferences.normalize(request, replies.quorate));
    if (replies.etcd.has("header")
        && replies.quorate.has("header")
        && request instanceof PutRequest) {
      assertEquals(
          replies.etcd.at("/header/revision"),
          replies.quorate.at("/header/revision"),
          "the stores have diverged");
    }
    long reported = replies.etcd.at("/header/revision").asLong();
    if (request instanceof TxnRequest && reported > revision) transactionRevisions.add(reported);
    revision = Math.max(revision, reported);
    if (request instanceof CompactionRequest compaction && replies.etcd.has("header")) {
      compactRevision = compaction.getRevision();
    }
    return replies;
  }

  /** Returns a function that sends a request to a gateway, with a random path and style of JSON. */
  Function<Endpoint, ReplyStream> throughGateway(String method, Message request) {
    var path = (random.nextBoolean() ? "/v3/" : "/v3beta/") + path(method);
    var body = body(request);
    return store -> store.post(path, body);
  }

  private String body(Message request) {
    String body;
    try {
      body = PRINTERS.get(random.nextInt(PRINTERS.size())).print(request);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
    if (random.nextInt(4) == 0) body = body.replaceFirst("\"", "\"unknown\":[{}],\"");
    if (random.nextBoolean()) {
      body = body.replaceAll("(evision|ID|TTL|lease|limit)\": ?\"(-?\\d+)\"", "$1\":$2");
    }
    return body;
  }

  private String path(String method) {
    var group =
        switch (method) {
          case "Range", "Put", "DeleteRange", "Txn", "Compact" -> "kv/";
          case "LeaseGrant", "LeaseKeepAlive" -> "lease/";
          case "LeaseRevoke", "LeaseTimeToLive", "LeaseLeases" ->
              random.nextBoolean() ? "lease/" : "kv/lease/";
          case "Lock", "Unlock" -> "lock/";
          case "Watch" -> "";
          default -> "election/";
        };
    var action =
        method.replaceFirst("^Lease", "").replace("Compact", "Compaction").toLowerCase(Locale.ROOT);
    return group + action;
  }

  /** Records the outcome of a request, and any difference between the normalized replies. */
  void compare(String method, Object request, JsonNode expected, JsonNode actual) {
    if (expected.has("http_status")) reach("HTTP " + expected.path("http_status"));
    if (expected.has("message")) {
      reach(method + ": " + expected.path("message").asText().replace("etcdserver: ", ""));
    } else {
      reachFields(method, expected);
    }
    if (expected.equals(actual)) return;
    var text =
        request instanceof Message message
            ? TextFormat.printer().emittingSingleLine(true).printToString(message)
            : request;
    var kind =
        method
            + expected.path("message")
            + actual.path("message")
            + differingField(expected, actual);
    var example =
        "%nrequest %d, compacted at %d: %s %s%n  etcd:    %s%n  Quorate: %s"
            .formatted(
                requests,
                compactRevision,
                method,
                shorten(text),
                shorten(expected),
                shorten(actual));
    if (differences.putIfAbsent(kind, example) == null) System.out.println(example);
  }

  private static String differingField(JsonNode expected, JsonNode actual) {
    return expected.properties().stream()
        .filter(field -> !field.getValue().equals(actual.get(field.getKey())))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse("");
  }

  private static String shorten(Object value) {
    return Ascii.truncate(value.toString(), MAX_REPORTED_CHARACTERS, "...");
  }

  /** Records the path of every field of a reply. Fields with default values are absent. */
  private void reachFields(String path, JsonNode node) {
    if (node.isArray()) {
      if (node.size() > 1) reach(path + "[1]");
      node.forEach(element -> reachFields(path, element));
      return;
    }
    reach(path);
    for (var field : node.properties()) {
      if (!field.getKey().equals("header"))
        reachFields(path + "." + field.getKey(), field.getValue());
    }
  }

  void reach(String outcome) {
    outcomes.add(outcome);
  }

  void countRequest() {
    if (++requests % 5_000 == 0)
      System.out.printf("%tT: %,d requests%n", System.currentTimeMillis(), requests);
  }

  int requests() {
    return requests;
  }

  long revision() {
    return revision;
  }

  boolean isTransaction(long pastRevision) {
    return transactionRevisions.contains(pastRevision);
  }

  long compactRevision() {
    return compactRevision;
  }

  Multiset<String> outcomes() {
    return outcomes;
  }

  List<String> differences() {
    return List.copyOf(differences.values());
  }
}
