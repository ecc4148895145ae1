package io.quorate.server.request.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.quorate.proto.internal.v1.LoadQuery;
import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.LoadRanking;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.TopRequest;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestTrace.Phase;
import io.quorate.server.api.WriteApi;
import io.quorate.server.logging.Redactor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class LoadTrackerTest {
  private static final ClientId CLIENT = ClientId.newBuilder().setName("a").build();

  private final AtomicLong nanos = new AtomicLong();
  private final LoadTracker tracker = new LoadTracker("n1", Duration.ofMillis(100), nanos::get);

  private void add(long bytes, long time, String... keys) {
    var targets =
        Stream.of(keys)
            .map(key -> Target.of(Target.Kind.KEY, ByteString.copyFromUtf8(key)))
            .toList();
    tracker.add(CLIENT, targets, new Cost(1, bytes, time, 0), nanos.get());
  }

  private TopReport top(String sort) {
    return tracker
        .report(
            LoadQuery.newBuilder()
                .setTop(TopRequest.newBuilder().setSort(sort).setLimit(1000))
                .build())
        .getTop();
  }

  private static String first(LoadRanking ranking) {
    return ranking.getEntries(0).getTarget().getName().toStringUtf8();
  }

  @Test
  void findsTheLargestKeyOfEachMeasureAmongManyOthers() {
    add(10_000_000, 1000, "large");
    add(10, 1_000_000_000, "slow");
    // The hot key starts late, when other keys already have high counts.
    for (int i = 0; i < 50_000; i++) {
      add(10, 1000, "early" + (i % 200));
    }
    for (int i = 0; i < 100_000; i++) {
      add(10, 1000, i % 20 == 0 ? "hot" : "k" + i);
    }
    LoadRanking keys = top("requests").getKeys();
    assertEquals("hot", first(keys));
    long counted = keys.getEntries(0).getLoad().getRequests();
    assertTrue(
        counted <= 5000 && counted >= 5000 - 150_000 / HeavyHitters.RANK, "counted " + counted);
    assertTrue(keys.getEstimated() && keys.getEntriesCount() <= HeavyHitters.CAPACITY);
    assertEquals("large", first(top("bytes").getKeys()));
    assertEquals("slow", first(top("time").getKeys()));
    assertFalse(top("").getClients().getEstimated());
    assertEquals(150_002, top("").getTotal().getRequests());
  }

  @Test
  void findsTheDominantClientsAmongForgedNames() {
    add(10_000, 1_000_000, "large");
    var anonymous = new Caller(Caller.Origin.CLIENT, "10.0.0.1:1");
    for (int i = 0; i < 60_000; i++) {
      nanos.set(i * Duration.ofMillis(1).toNanos() * 3 / 4);
      tracker.addRefused(anonymous.withUserAgent(i % 2 == 0 ? "flood" : "forged" + i));
    }
    TopReport report = top("requests");
    assertEquals(60_000, report.getTotal().getRefused());
    assertTrue(report.getClients().getEntriesCount() <= 6 * HeavyHitters.CAPACITY);
    assertEquals(
        List.of("requests flood 50", "refused flood 50", "bytes a 100", "time a 100"),
        LoadReports.dominantClients(List.of(report)).stream()
            .map(it -> it.getFigure() + " " + it.getClient().getName() + " " + it.getPercent())
            .toList());
  }

  @Test
  void aRequestCountsOnceForEachPrefixAndForOneMinute() {
    add(100, 0, "/app/a:b/" + "x".repeat(4000), "/app/c");
    nanos.set(Duration.ofSeconds(50).toNanos());
    TopReport report = top("bytes");
    assertEquals(
        List.of("/app/ 1 100", "/app/a: 1 50"),
        report.getPrefixes().getEntriesList().stream()
            .map(it ->
                "%s %d %d"
                    .formatted(
                        it.getTarget().getName().toStringUtf8(),
                        it.getLoad().getRequests(),
                        it.getLoad().getBytes()))
            .toList());
    assertTrue(report.getKeys().getSerializedSize() < 300);
    assertEquals(50_000, report.getWindowMs());
    nanos.set(Duration.ofSeconds(60).toNanos());
    assertEquals(0, top("").getTotal().getRequests());
  }

  @Test
  void aWatchedRangeThatEqualsAPrefixIsListedAsThatPrefix() {
    assertEquals(new Target(Target.Kind.PREFIX, "app/"), watched("app/", "app0"));
    assertEquals(new Target(Target.Kind.PREFIX, ""), watched("\0", ""));
    assertEquals(new Target(Target.Kind.RANGE, "app/"), watched("app/", "app1"));
    assertEquals(new Target(Target.Kind.RANGE, "app/"), watched("app/", ""));
  }

  private static Target watched(String start, String end) {
    var watch = WatchRequest.newBuilder();
    watch
        .getRangeBuilder()
        .setStart(ByteString.copyFromUtf8(start))
        .setEnd(ByteString.copyFromUtf8(end));
    return Target.of(watch.build());
  }

  @Test
  void theWaitForOtherReadsIsNotExecutionTime() {
    var timer = new RequestTimer(null, 1);
    timer.start(Phase.EXECUTE, 1000).end(10_000, null);
    timer.onScheduledRead(1000, 6000, 7);
    assertEquals(new Cost(1, 0, 3000, 7), timer.cost(1, 0));
    assertEquals(
        List.of("read_queue 7", "execute 3", "other 2"),
        timer.phases(12).stream().map(it -> it.getPhase() + " " + it.getMicros()).toList());
  }

  @Test
  void slowRequestsAreLoggedAtALimitedRateAndWithoutValues() {
    WriteApi slow =
        (_, _, _) -> {
          nanos.addAndGet(Duration.ofMillis(200).toNanos());
          return List.of(CompletableFuture.completedFuture(WriteReply.getDefaultInstance()));
        };
    WriteApi api =
        tracker
            .decorate(
                new KvApi(
                    slow, (_, _) -> new CompletableFuture<>(), (_, _) -> new CompletableFuture<>()))
            .writes();
    var put =
        Put.newBuilder()
            .setKey(ByteString.copyFromUtf8("private\nkey"))
            .setValue(ByteString.copyFromUtf8("secret"));
    var write = WriteRequest.newBuilder().setOperation(Operation.newBuilder().setPut(put)).build();
    var caller = new Caller(Caller.Origin.CLIENT, "10.0.0.1:5").withUserAgent("private%0A grpc/1");
    var log = new ListAppender<ILoggingEvent>();
    var logger = (Logger) LoggerFactory.getLogger(SlowRequests.class);
    log.start();
    logger.addAppender(log);
    logger.setLevel(Level.INFO);
    try {
      for (int i = 0; i < 300; i++) {
        Caller sender = i == 200 ? caller.withUserAgent("other") : caller;
        api.writeAll(
                List.of(write), new RequestContext(Deadline.ofRequest(0), sender), Runnable::run)
            .getFirst()
            .join();
      }
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
    String line = log.list.getFirst().getFormattedMessage();
    assertEquals(
        "slow request: put took 200.0 ms (other 200.0 ms), outcome ok, host 10.0.0.1, client"
            + " \"private\\n"
            + "\", key \"private\\n"
            + "key\"",
        line);
    assertFalse(Redactor.redact(line).contains("private"));
    assertEquals(22, log.list.size(), "20 in the first minute, the other client, the next minute");
    assertTrue(log.list.get(20).getFormattedMessage().contains("client \"other\""));
    assertTrue(log.list.getLast().getFormattedMessage().contains("(98 earlier slow requests"));
  }
}
