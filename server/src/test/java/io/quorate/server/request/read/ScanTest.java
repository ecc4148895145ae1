package io.quorate.server.request.read;

import static io.quorate.server.api.ClientKeys.client;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.Caller;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.peer.FakeGroup;
import io.quorate.server.peer.FakePeerTransport;
import io.quorate.server.raft.LeaderChangeNotifier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ScanTest {
  private static final int MAX_PINNED = 5;
  private static final CursorLimits LIMITS = new CursorLimits(MAX_PINNED, Duration.ofSeconds(60));
  private final RequestMemoryLimiter memory = ProcessResources.unshared().requests();

  private final RequestContext context = RequestContext.internal(Duration.ofMinutes(1));
  private static final ReadOptions EVENTUAL =
      ReadOptions.newBuilder().setConsistency(Consistency.EVENTUAL).build();

  @TempDir Path directory;
  private final FakeGroup group = new FakeGroup("a", "a", "b", "c");
  private final AtomicLong nanos = new AtomicLong(1_000_000_000);
  private EngineReplica replica;
  private ReadService service;

  @BeforeEach
  void open() {
    replica = new EngineReplica(directory);
    service = newService(group);
    for (int i = 0; i < 10; i++) {
      replica.put(1, 1 + i, "k" + i, "v" + i);
    }
  }

  private ReadService newService(FakeGroup node) {
    var transport = new FakePeerTransport();
    transport.onRequest = request -> request.failConnection(false);
    return new ReadService(
        new MemberReadSource(
            node,
            transport,
            new LeaderReadIndex(node, transport, nanos::get),
            new LeaderChangeNotifier(node),
            Optional::empty,
            nanos::get),
        replica,
        "n1",
        LIMITS,
        _ -> {},
        Runnable::run,
        nanos::get);
  }

  @AfterEach
  void close() {
    service.close();
    assertEquals(0, service.pinnedScans());
    replica.close();
  }

  private static ScanRequest.Builder range(String start, String end) {
    return ScanRequest.newBuilder()
        .setStart(ByteString.copyFromUtf8(start))
        .setEnd(ByteString.copyFromUtf8(end));
  }

  private CompletableFuture<ReadReply> read(ScanRequest.Builder scan) {
    return service.read(
        ReadRequest.newBuilder().setOptions(EVENTUAL).setScan(scan).build(), context);
  }

  private static List<String> keys(Iterable<KeyValue> records) {
    List<String> keys = new ArrayList<>();
    records.forEach(record -> keys.add(record.getKey().toStringUtf8()));
    return keys;
  }

  private static List<String> values(Iterable<KeyValue> records) {
    List<String> values = new ArrayList<>();
    records.forEach(record -> values.add(record.getValue().toStringUtf8()));
    return values;
  }

  @Test
  void aPinnedScanReadsAllPagesFromOneSnapshot() {
    var scan = range("k1", "k6").setLimit(3).setSnapshot(true);
    ReadReply first = read(scan).join();
    assertEquals(List.of("k1", "k2", "k3"), keys(first.getScan().getKvsList()));
    assertEquals(1, service.pinnedScans());
    replica.put(1, 11, "k4", "changed");
    ReadReply second = read(scan.setPage(first.getScan().getNextPage())).join();
    assertEquals(List.of("v4", "v5"), values(second.getScan().getKvsList()));
    assertEquals(first.getHeader(), second.getHeader());
    assertTrue(second.getScan().getNextPage().isEmpty());
    assertEquals(second, read(scan).join(), "the last page can be retried");
    nanos.addAndGet(Duration.ofSeconds(5).toNanos());
    assertEquals(ErrorCode.PAGE_EXPIRED, Failures.of(read(scan)).getCode());
    assertEquals(0, service.pinnedScans());
  }

  @Test
  void releasesAnAbandonedScan() {
    ByteString page = pinnedPage();
    assertTrue(read(range("", "").setPage(page).setRelease(true)).join().hasScan());
    assertEquals(0, service.pinnedScans());
    read(range("", "").setPage(page).setRelease(true)).join();
  }

  @Test
  void aForwardedPageCountsTowardTheClientThatStartedTheScan() {
    replica.put(1, 11, "k1", "v".repeat(100_000));
    ScanRequest greedy = secondPageOf("greedy");
    ScanRequest modest = secondPageOf("modest");
    try (var held = memory.open(client("greedy"))) {
      // This is more than one client's share of the limit, which is a quarter of the heap.
      held.resize(Runtime.getRuntime().maxMemory() / 4 * 5 / 6);
      assertEquals(
          ErrorCode.OVERLOADED, Failures.of(service.readForwardedPage(greedy, memory)).getCode());
      assertEquals(
          List.of("k1"),
          keys(service.readForwardedPage(modest, memory).join().getScan().getKvsList()));
    }
  }

  private ScanRequest secondPageOf(String client) {
    var scan = range("", "").setLimit(1).setSnapshot(true);
    var request = ReadRequest.newBuilder().setOptions(EVENTUAL).setScan(scan).build();
    var call = context.withCaller(new Caller(Caller.Origin.CLIENT, client));
    return scan.setPage(service.read(request, call).join().getScan().getNextPage()).build();
  }

  @Test
  void aClientWithManyScansEvictsOnlyItsOwn() {
    ByteString page = pinnedPage();
    var noisy = context.withCaller(new Caller(Caller.Origin.CLIENT, "noisy"));
    var scan =
        ReadRequest.newBuilder()
            .setOptions(EVENTUAL)
            .setScan(range("", "").setLimit(1).setSnapshot(true));
    for (int i = 0; i < 2 * MAX_PINNED; i++) {
      service.read(scan.build(), noisy).join();
    }
    read(range("", "").setPage(page)).join();
  }

  @Test
  void aPageCanBeRequestedTwice() {
    var scan = range("", "").setLimit(3).setSnapshot(true);
    ByteString next = read(scan).join().getScan().getNextPage();
    ReadReply second = read(scan.setPage(next)).join();
    assertEquals(second, read(scan.setPage(next)).join());
  }

  @Test
  void retriesOfASlowScanDoNotBlockOtherScans() {
    var scan = range("", "").setLimit(3).setSnapshot(true);
    scan.setPage(read(scan).join().getScan().getNextPage());
    ScanCursorTable.Pin pin =
        service.cursors.find(
            PageToken.decode(scan.getPage(), ScanRange.of(group.groupId, scan.build())));
    var slow = new CompletableFuture<Void>();
    var _ = pin.runSerially(() -> slow);
    var retried = new ArrayList<CompletableFuture<ReadReply>>();
    for (int i = 0; i < 100; i++) {
      retried.add(read(scan));
    }
    try {
      read(range("", "")).orTimeout(10, TimeUnit.SECONDS).join();
    } finally {
      slow.complete(null);
    }
    retried.forEach(page -> assertEquals(3, page.join().getScan().getKvsCount()));
  }

  @Test
  void rejectsAPageTokenFromAnotherCluster() {
    var scan = range("", "").setLimit(3);
    ByteString next = read(scan).join().getScan().getNextPage();
    group.groupId = "00000000-0000-0000-0000-000000000001";
    assertEquals(ErrorCode.INVALID_ARGUMENT, Failures.of(read(scan.setPage(next))).getCode());
  }

  @Test
  void anUnpinnedScanReadsEachPageFromTheCurrentState() {
    var scan = range("k1", "k6").setLimit(3);
    ReadReply first = read(scan).join();
    assertEquals(0, service.pinnedScans());
    replica.put(1, 11, "k4", "changed");
    ReadReply second = read(scan.setPage(first.getScan().getNextPage())).join();
    assertEquals(List.of("changed", "v5"), values(second.getScan().getKvsList()));
    assertEquals(11, second.getHeader().getAppliedIndex());
  }

  @Test
  void aByteBudgetEndsAPageAfterTheRecordThatReachesIt() {
    var scan = range("", "").setPageBytes(5);
    ScanPage page = read(scan).join().getScan();
    assertEquals(List.of("k0", "k1"), keys(page.getKvsList()));
    assertFalse(page.getNextPage().isEmpty());
    assertEquals(
        ErrorCode.INVALID_ARGUMENT,
        Failures.of(read(range("", "").setPageBytes((4 << 20) + 1))).getCode());
  }

  @Test
  void anEmptyRangeIsAnEmptyPage() {
    ScanPage page = read(range("k5", "k5").setSnapshot(true)).join().getScan();
    assertEquals(0, page.getKvsCount());
    assertTrue(page.getNextPage().isEmpty());
    assertEquals(0, service.pinnedScans());
  }

  private ByteString pinnedPage() {
    return read(range("", "").setLimit(3).setSnapshot(true)).join().getScan().getNextPage();
  }

  private ErrorCode pageError(ByteString page) {
    return Failures.of(read(range("", "").setLimit(3).setSnapshot(true).setPage(page))).getCode();
  }

  @Test
  void aPinnedScanExpiresAfterAnIdleMinute() {
    ByteString page = pinnedPage();
    nanos.addAndGet(Duration.ofSeconds(60).toNanos() - 1);
    read(range("", "").setLimit(3).setPage(page)).join();
    nanos.addAndGet(Duration.ofSeconds(60).toNanos() - 1);
    read(range("", "").setLimit(3).setPage(page)).join();
    nanos.addAndGet(Duration.ofSeconds(60).toNanos());
    assertEquals(ErrorCode.PAGE_EXPIRED, pageError(page));
    assertEquals(0, service.pinnedScans());
  }

  @Test
  void anAbandonedScanIsReleasedWithoutAnotherRequest() {
    assertFalse(pinnedPage().isEmpty());
    nanos.addAndGet(Duration.ofSeconds(60).toNanos());
    await().until(() -> service.pinnedScans() == 0);

    service.close();
    await()
        .until(() ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("quorate-scan-expiry")));
  }

  @Test
  void replacingTheStateExpiresPinnedScans() {
    ByteString page = pinnedPage();
    replica.generation = 2;
    assertEquals(ErrorCode.PAGE_EXPIRED, pageError(page));
  }

  @ParameterizedTest
  @CsvSource({"a, which does not respond", "d, session affinity"})
  void rejectsAPageTokenPinnedOnAnUnreachableMemberOrAnotherNode(String peer, String reason) {
    ByteString page = pinnedPage();
    try (ReadService other = newService(new FakeGroup("b", peer, "b", "c"))) {
      var request =
          ReadRequest.newBuilder()
              .setOptions(EVENTUAL)
              .setScan(range("", "").setPage(page))
              .build();
      var error = Failures.of(other.read(request, context));
      assertEquals(ErrorCode.PAGE_EXPIRED, error.getCode());
      assertTrue(error.getMessage().contains(reason), error.getMessage());
    }
  }

  @Test
  void rejectsAMalformedTokenOrOneForAnotherRange() {
    ByteString page = pinnedPage();
    assertEquals(
        ErrorCode.INVALID_ARGUMENT, Failures.of(read(range("k1", "").setPage(page))).getCode());
    assertEquals(ErrorCode.INVALID_ARGUMENT, pageError(ByteString.copyFromUtf8("?")));
    assertEquals(ErrorCode.INVALID_ARGUMENT, pageError(page.substring(0, 12)));
    assertEquals(
        ErrorCode.INVALID_ARGUMENT, pageError(ByteString.EMPTY.concat(page.substring(0, 26))));
  }

  @Test
  void firstEvictsScansThatNeverRequestedASecondPage() {
    ByteString used = pinnedPage();
    var scan = range("", "").setLimit(3);
    read(scan.setPage(used)).join();
    nanos.addAndGet(1);
    ByteString first = pinnedPage();
    for (int i = 0; i < 3 * MAX_PINNED; i++) {
      nanos.addAndGet(1);
      pinnedPage();
    }
    assertEquals(MAX_PINNED, service.pinnedScans());
    assertEquals(ErrorCode.PAGE_EXPIRED, pageError(first));
    read(scan.setPage(used)).join();
  }

  @Test
  void evictsTheLeastRecentlyUsedActiveScan() {
    var pages = new ArrayList<ByteString>();
    var scan = range("", "").setLimit(3);
    for (int i = 0; i < MAX_PINNED; i++) {
      pages.add(pinnedPage());
      read(scan.setPage(pages.getLast())).join();
      nanos.addAndGet(1);
    }
    read(scan.setPage(pages.getFirst())).join();
    nanos.addAndGet(1);
    pinnedPage();
    assertEquals(ErrorCode.PAGE_EXPIRED, pageError(pages.get(1)));
    read(scan.setPage(pages.getFirst())).join();
  }
}
