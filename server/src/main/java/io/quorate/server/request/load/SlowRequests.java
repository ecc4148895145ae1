package io.quorate.server.request.load;

import com.google.common.base.Ascii;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.Message;
import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.LoadTarget;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SlowRequest;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.logging.Redactor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps and logs a sample of the slow requests. During an overload, every request is slow, so one
 * that is not sampled must cost little. Thread-safe.
 */
final class SlowRequests {
  private static final Logger LOG = LoggerFactory.getLogger(SlowRequests.class);

  private static final int LOGGED_PER_MINUTE = 60;
  private static final int LOGGED_PER_MINUTE_AND_CLIENT = 20;
  private static final int SAMPLED_PER_SECOND = 10;
  private static final int MANY_RECORDS = 5000;
  private static final int KEPT = 200;
  private static final Duration RETENTION = Duration.ofMinutes(15);
  private static final int MAX_FIELDS = 8;
  private static final int MAX_FIELD_LENGTH = 64;

  private record Source(ClientId client, Enum<?> operation) {}

  private final String node;
  private final Deque<SlowRequest> recent = new ArrayDeque<>();
  private final Set<Source> sampled = new HashSet<>();
  private final Multiset<ClientId> logged = HashMultiset.create();
  private long second;
  private long notLogged;

  SlowRequests(String node) {
    this.node = node;
  }

  /** Returns whether a query probably lacks an index, so that it is listed however fast it was. */
  static boolean scansMuch(Enum<?> operation, Cost cost) {
    return cost.scanned() >= MANY_RECORDS
        && (operation == ReadRequest.KindCase.QUERY_DOCUMENTS
            || operation == ReadRequest.KindCase.COUNT_DOCUMENTS);
  }

  /** Returns whether to {@link #add} a request. Each client and operation get one per second. */
  synchronized boolean sample(ClientId client, Enum<?> operation, long nowNanos) {
    long now = TimeUnit.NANOSECONDS.toSeconds(nowNanos);
    // Threads can arrive slightly out of order.
    if (now > second || sampled.isEmpty()) {
      if (now / 60 != second / 60) {
        logged.clear();
      }
      second = now;
      sampled.clear();
    }
    boolean chosen =
        sampled.size() < SAMPLED_PER_SECOND && sampled.add(new Source(client, operation));
    notLogged += chosen ? 0 : 1;
    return chosen;
  }

  /** Adds a request. A forwarded write is only logged, because the forwarding node lists it. */
  void add(SlowRequest.Builder builder, boolean forwarded) {
    SlowRequest request = builder.setNode(node).setTimeMs(System.currentTimeMillis()).build();
    long omitted;
    synchronized (this) {
      if (!forwarded) {
        recent.addFirst(request);
      }
      if (recent.size() > KEPT) {
        recent.removeLast();
      }
      if (logged.size() >= LOGGED_PER_MINUTE
          || logged.count(request.getClient()) >= LOGGED_PER_MINUTE_AND_CLIENT) {
        notLogged++;
        return;
      }
      logged.add(request.getClient());
      omitted = notLogged;
      notLogged = 0;
    }
    LOG.info(
        "slow request: {}{}{}",
        forwarded ? "forwarded " : "",
        describe(request),
        omitted == 0 ? "" : " (" + omitted + " earlier slow requests were not logged)");
  }

  synchronized List<SlowRequest> recent() {
    long oldest = System.currentTimeMillis() - RETENTION.toMillis();
    return recent.stream().filter(request -> request.getTimeMs() >= oldest).toList();
  }

  /** The names come last, because a debug bundle hides everything between the outermost quotes. */
  private static String describe(SlowRequest request) {
    var text = new StringJoiner(", ");
    String phases =
        request.getPhasesList().stream()
            .map(phase -> phase.getPhase() + " " + millis(phase.getMicros()))
            .collect(Collectors.joining(", "));
    text.add(
        "%s took %s (%s)"
            .formatted(request.getOperation(), millis(request.getDurationMicros()), phases));
    text.add("outcome " + request.getOutcome());
    if (request.getLoad().getScanned() > 0) {
      text.add("scanned " + request.getLoad().getScanned());
    }
    ClientId client = request.getClient();
    text.add("host " + client.getHost()).add("client " + Redactor.quote(client.getName()));
    if (!client.getUser().isEmpty()) {
      text.add("user " + Redactor.quote(client.getUser()));
    }
    if (request.hasTarget()) {
      LoadTarget target = request.getTarget();
      text.add(
          target.getKind()
              + " "
              + Redactor.quote(
                  target.getName().toStringUtf8() + (target.getTruncated() ? "..." : "")));
    }
    request.getFieldsList().forEach(field -> text.add("field " + Redactor.quote(field)));
    return text.toString();
  }

  private static String millis(long micros) {
    return String.format(Locale.ROOT, "%.1f ms", micros / 1000.0);
  }

  /** Returns the first fields by which a request filters or sorts, without their values. */
  static List<String> fields(Message request) {
    Stream<String> names =
        switch (request) {
          case WriteRequest write -> names(write.getOperation().getDeleteDocuments().getFilter());
          case ReadRequest read ->
              Stream.concat(
                  Stream.of(
                          read.getQueryDocuments().getFilter(),
                          read.getCountDocuments().getFilter(),
                          read.getSearchDocuments().getFilter())
                      .flatMap(SlowRequests::names),
                  Stream.of(read.getQueryDocuments().getOrderBy()));
          default -> Stream.empty();
        };
    return names
        .filter(name -> !name.isEmpty())
        .map(name -> Ascii.truncate(name, MAX_FIELD_LENGTH, "..."))
        .distinct()
        .limit(MAX_FIELDS)
        .toList();
  }

  private static Stream<String> names(Fields filter) {
    return filter.getFieldsList().stream()
        .flatMap(field ->
            switch (field.getName()) {
              case "$and", "$or" ->
                  field.getValue().getList().getValuesList().stream()
                      .flatMap(operand -> names(operand.getObject()));
              case "$not" -> names(field.getValue().getObject());
              default -> Stream.of(field.getName());
            });
  }
}
