package io.quorate.server.shipping;

import static io.quorate.server.security.SecurityLog.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.TailEnd;
import io.quorate.proto.internal.v1.TailEnd.Reason;
import io.quorate.proto.internal.v1.TailProgress;
import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.TailReadIndexRequest;
import io.quorate.proto.internal.v1.TailRequest;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.internal.v1.TailStart;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the streams to mirrors, without a network. */
class LogShipperTest {
  private final FakeUpstream node;
  private final RetentionHolds holds = new RetentionHolds(System::nanoTime);
  private final LogShipper shipper;

  private final class Mirror implements TailStream.Sink {
    final BlockingQueue<TailResponse> received = new LinkedBlockingQueue<>();
    final AtomicInteger readyChecks = new AtomicInteger();
    final TailStream stream = shipper.open(this);
    volatile boolean ready = true;

    @Override
    public boolean isReady() {
      readyChecks.incrementAndGet();
      return ready;
    }

    @Override
    public void send(TailResponse response) {
      received.add(response);
    }

    @Override
    public void close() {}

    void start(TailStart.Builder start) {
      stream.onRequest(TailRequest.newBuilder().setStart(start).build());
    }

    /** Skips messages until one matches. */
    TailResponse next(Predicate<TailResponse> matches) throws InterruptedException {
      Deadline deadline = Deadline.after(Duration.ofSeconds(30));
      while (true) {
        TailResponse response = received.poll(1, TimeUnit.SECONDS);
        if (response != null && matches.test(response)) {
          return response;
        }
        assertFalse(
            deadline.isPast() || (response != null && response.hasEnd()), "got " + response);
      }
    }

    TailEnd end() throws InterruptedException {
      return next(TailResponse::hasEnd).getEnd();
    }

    /** Requests a read index, for which the leader confirms the given position. */
    void read(long term, long index) {
      node.readIndex =
          CompletableFuture.completedFuture(
              TailReadIndexReply.newBuilder().setTerm(term).setIndex(index).build());
      stream.onRequest(
          TailRequest.newBuilder()
              .setReadIndex(
                  TailReadIndexRequest.newBuilder()
                      .setId(7)
                      .setTimeoutMs(30_000)
                      .setConsistency(Consistency.LINEARIZABLE))
              .build());
    }

    TailReadIndexReply reply() throws InterruptedException {
      return next(TailResponse::hasReadIndex).getReadIndex();
    }
  }

  /** Creates the entries 0 and 1 in term 1. */
  LogShipperTest(@TempDir Path directory) {
    node = new FakeUpstream(directory);
    node.advance(1);
    node.put(1, "a");
    shipper = new LogShipper(node, new MirrorTracker(holds, System::nanoTime));
  }

  @AfterEach
  void close() {
    shipper.close();
    node.close();
  }

  private static TailStart.Builder at(long term, long index) {
    return TailStart.newBuilder()
        .setCluster("shop")
        .setGroupId("group")
        .setMirror(
            MirrorStatus.newBuilder()
                .setNodeId("m1")
                .setName("m1")
                .setTerm(term)
                .setAppliedIndex(index));
  }

  private Mirror connect(TailStart.Builder start) {
    var mirror = new Mirror();
    mirror.start(start);
    return mirror;
  }

  private Mirror follow() throws InterruptedException {
    Mirror mirror = connect(at(1, 1));
    mirror.next(TailResponse::hasBatch);
    return mirror;
  }

  @Test
  void sendsItsDescriptionThenEntriesThenHeartbeats() throws Exception {
    Mirror mirror = connect(at(1, 0));
    assertEquals(node.info(), mirror.next(_ -> true).getUpstream());
    assertEquals(1, mirror.next(_ -> true).getBatch().getEntriesCount());
    assertEquals(node.engine.digest().root(), mirror.next(_ -> true).getBatch().getDigest());
    node.put(1, "b");
    assertEquals(
        1, mirror.next(it -> it.getBatch().getEntriesCount() > 0).getBatch().getPreviousIndex());
    assertEquals(1, shipper.connectedMirrors());
    assertTrue(shipper.bytesSent() > 0);
  }

  @Test
  void tracksProgressAndKeepsTheHoldAfterADisconnect() throws Exception {
    Mirror mirror = follow();
    node.put(1, "b");
    node.put(1, "c");
    var progress =
        TailProgress.newBuilder().setMirror(at(1, 2).getMirror().toBuilder().setState("following"));
    mirror.stream.onRequest(TailRequest.newBuilder().setProgress(progress).build());
    await().until(() -> holds.minIndex().equals(OptionalLong.of(2)));
    MirrorStatus status = shipper.tracker().mirrors().getFirst();
    assertEquals("n1", status.getUpstream());
    assertEquals(1, status.getLagEntries());

    mirror.stream.end("closed");
    await().until(() -> shipper.tracker().topology().isEmpty());
    assertEquals("unreachable", shipper.tracker().mirrors().getFirst().getState());
    assertEquals(OptionalLong.of(2), holds.minIndex());
  }

  @Test
  void readsNothingWhileTheMirrorIsNotReady() throws Exception {
    Mirror mirror = follow();
    mirror.ready = false;
    awaitReadyChecks(mirror);
    for (int i = 0; i < 4; i++) {
      node.put(1, "x".repeat(TailStream.BATCH_BYTES / 2));
    }
    awaitReadyChecks(mirror);
    assertEquals(0, node.reads.get());

    mirror.ready = true;
    mirror.stream.onReady();
    assertEquals(
        2, mirror.next(it -> it.getBatch().getEntriesCount() > 0).getBatch().getEntriesCount());
  }

  private static void awaitReadyChecks(Mirror mirror) {
    int before = mirror.readyChecks.get();
    await()
        .until(() -> {
          mirror.stream.onReady();
          return mirror.readyChecks.get() > before + 2;
        });
  }

  @Test
  void aReadIndexFollowsTheBatchThatContainsIt() throws Exception {
    Mirror mirror = follow();
    mirror.read(1, 2);
    awaitReadyChecks(mirror);
    node.put(1, "b");
    assertTrue(
        mirror.next(it -> it.hasReadIndex() || it.getBatch().getEntriesCount() > 0).hasBatch());
    assertEquals(
        TailReadIndexReply.newBuilder().setId(7).setTerm(1).setIndex(2).build(), mirror.reply());
  }

  @Test
  void aNodeOnALostHistoryNeverSendsAReadIndex() throws Exception {
    Mirror mirror = follow();
    // The leader of term 2 has another entry at the index that this node has already applied.
    mirror.read(2, 1);
    assertEquals(ErrorCode.UNAVAILABLE, mirror.reply().getError().getCode());
  }

  @Test
  void aReadIndexWhoseEntryWasLostFailsWithoutWaiting() throws Exception {
    Mirror mirror = follow();
    mirror.read(1, 5);
    node.advance(2);
    assertEquals(ErrorCode.UNAVAILABLE, mirror.reply().getError().getCode());
  }

  @Test
  void aMirrorThatIsAheadGetsNoReadIndex() throws Exception {
    Mirror mirror = connect(at(1, 5));
    mirror.read(1, 1);
    TailResponse response = mirror.next(it -> !it.hasUpstream());
    assertTrue(response.getEnd().getMessage().contains("has not reached"), response.toString());
  }

  @Test
  void tooManyPendingReadsEndTheStream() throws Exception {
    Mirror mirror = follow();
    for (int i = 0; i <= PendingReadIndexes.MAX_PENDING; i++) {
      mirror.read(1, 100);
    }
    assertTrue(mirror.end().getMessage().contains("requests are pending"));
  }

  @Test
  void saysWhyAFullSyncIsNeededAndHoldsNothingForIt() throws Exception {
    assertEquals(Reason.PURGED, connect(at(0, 0).clearGroupId()).end().getReason());
    node.entries.clear();
    assertEquals(Reason.PURGED, connect(at(1, 0)).end().getReason());
    node.advance(2);
    assertEquals(Reason.DIVERGED, connect(at(1, 2)).end().getReason());
    assertEquals("syncing", shipper.tracker().mirrors().getFirst().getState());
    assertEquals(OptionalLong.empty(), holds.minIndex());
  }

  @Test
  void refusesOtherClustersAndMalformedStreams() throws Exception {
    assertEquals(Reason.WRONG_CLUSTER, connect(at(1, 1).setCluster("other")).end().getReason());
    assertEquals(Reason.WRONG_CLUSTER, connect(at(1, 1).setGroupId("other")).end().getReason());
    assertTrue(connect(at(1, 1).clearMirror()).end().getMessage().contains("node ID"));
    var withoutStart = new Mirror();
    withoutStart.read(1, 1);
    assertTrue(withoutStart.end().getMessage().contains("start message"));
    node.refusal = Optional.of("n1 is a witness");
    assertEquals("n1 is a witness", connect(at(1, 1)).end().getMessage());
    assertEquals(List.of(), shipper.tracker().mirrors());
  }

  @Test
  void detectsALoopThatFormsLater() throws Exception {
    Mirror mirror = follow();
    node.path = List.of("m1", "m2");
    TailEnd end = mirror.end();
    assertEquals(Reason.LOOP, end.getReason());
    assertTrue(end.getMessage().contains("m1 -> m2 -> m1"), end.getMessage());
  }

  @Test
  void aReconnectReplacesTheEarlierStream() throws Exception {
    Mirror first = follow();
    follow();
    assertEquals(Reason.UNAVAILABLE, first.end().getReason());
    await().until(() -> shipper.connectedMirrors() == 1);
    assertEquals("following", shipper.tracker().mirrors().getFirst().getState());
  }

  @Test
  void limitsTheNumberOfStreams() {
    for (int i = 0; i < LogShipper.MAX_STREAMS; i++) {
      var _ = new Mirror();
    }
    assertEquals(
        ErrorCode.OVERLOADED, assertThrows(RequestException.class, Mirror::new).error().getCode());
  }
}
