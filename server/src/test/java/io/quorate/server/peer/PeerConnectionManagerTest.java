package io.quorate.server.peer;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.proto.internal.v1.FailureReportRequest;
import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.ForwardRequest;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.MinMatchIndex;
import io.quorate.proto.internal.v1.NodeStatusRequest;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.internal.v1.ProgressRequest;
import io.quorate.proto.internal.v1.ReadIndexReply;
import io.quorate.proto.internal.v1.ReadIndexRequest;
import io.quorate.proto.internal.v1.TermRequest;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PutResult;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.ManualClock;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Role;
import io.quorate.server.rpc.Dialer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/** Tests the client and server sides of a peer connection over loopback. */
@Timeout(60)
class PeerConnectionManagerTest {
  private static final PeerFrame TERM =
      PeerFrame.newBuilder().setTermRequest(TermRequest.newBuilder().setTerm(7)).build();
  private static final PeerFrame READ_INDEX =
      PeerFrame.newBuilder().setReadIndexRequest(ReadIndexRequest.getDefaultInstance()).build();
  private static final PeerFrame WRITE =
      PeerFrame.newBuilder()
          .setForward(ForwardRequest.newBuilder().addWrites(WriteRequest.getDefaultInstance()))
          .build();

  private final FakeGroup local = new FakeGroup("a", "a", "b").becomeFollower("b", 7);
  private final FakeGroup remote = new FakeGroup("b", "a", "b").becomeLeader(7);
  private final TestPeerServer server = new TestPeerServer(remote);
  private final ManualClock clock = new ManualClock();
  private final Ticker ticker = new Ticker(clock);
  private final PeerConnectionManager connections =
      new PeerConnectionManager(
          local, Dialer.plaintext(), ticker, LoggerFactory.getLogger(PeerConnectionManager.class));

  @BeforeEach
  void connect() {
    setPeerAddress("b", server.address());
  }

  @AfterEach
  void close() {
    connections.close();
    ticker.close();
    server.close();
  }

  private void setPeerAddress(String peer, String address) {
    local.membership =
        new Membership(
            Set.of("a", peer), Set.of(), Set.of(), List.of(FakeGroup.peer(peer, address)));
  }

  private CompletableFuture<PeerFrame> send(PeerFrame request) {
    return connections.request("b", request, clock.after(Duration.ofSeconds(20)));
  }

  private static Throwable failure(CompletableFuture<?> future) {
    ExecutionException failure =
        assertThrows(ExecutionException.class, () -> future.get(30, SECONDS));
    return ExceptionCauses.of(Objects.requireNonNull(failure.getCause()));
  }

  private static PeerConnectionException connectionFailure(CompletableFuture<?> future) {
    return assertInstanceOf(PeerConnectionException.class, failure(future));
  }

  private static Error error(CompletableFuture<?> future) {
    return assertInstanceOf(RequestException.class, failure(future)).error();
  }

  // ---- requests and responses ----

  @Test
  void responsesCanArriveOutOfOrder() {
    var first = send(READ_INDEX);
    var second = send(READ_INDEX);
    await().until(() -> server.readIndexes.size() == 2);
    assertEquals(
        7, send(TERM).join().getTerm().getTerm(), "pending requests must not block a later one");
    server.readIndexes.get(1).complete(ReadIndexReply.newBuilder().setIndex(2).build());
    assertEquals(2, second.join().getReadIndex().getIndex());
    server.readIndexes.get(0).complete(ReadIndexReply.newBuilder().setIndex(1).build());
    assertEquals(1, first.join().getReadIndex().getIndex());
  }

  @Test
  void aFollowerAlsoReportsItsTerm() {
    remote.becomeFollower("a", 8);
    assertEquals(8, send(TERM).join().getTerm().getTerm());
  }

  @Test
  void aNonVoterConfirmsLeadershipOnlyForAPrimary() {
    remote.membership = new Membership(Set.of("a", "c"), Set.of(), Set.of("b"), List.of());
    assertEquals(ErrorCode.UNAVAILABLE, error(send(TERM)).getCode());
    remote.membership = new Membership(Set.of("a"), Set.of(), Set.of("b"), List.of());
    assertTrue(send(TERM).join().hasTerm());
  }

  @Test
  void aHaltedNodeDoesNotConfirmLeadership() {
    server.healthy = false;
    assertEquals(ErrorCode.UNAVAILABLE, error(send(TERM)).getCode());
  }

  @Test
  void aNodeWithoutARunningDivisionDoesNotConfirmLeadership() {
    remote.become(new Leadership(Role.NONE, 7, "", false));
    assertEquals(ErrorCode.UNAVAILABLE, error(send(TERM)).getCode());
  }

  @Test
  void aVoterOfTheOldConfigurationStillConfirmsLeadership() {
    remote.membership = FakeGroup.voters(Set.of("a", "c"), Set.of("a", "b"));
    assertEquals(7, send(TERM).join().getTerm().getTerm());
  }

  @Test
  void propagatesRemoteErrorsUnchanged() {
    var response = send(READ_INDEX);
    await().until(() -> server.readIndexes.size() == 1);
    server.readIndexes.getFirst().completeExceptionally(RequestException.notLeader("x:1", "gone"));
    assertEquals(ErrorCode.NOT_LEADER, error(response).getCode());
    assertEquals("x:1", error(response).getLeader());
  }

  @Test
  void dropsTheNotificationsOfADeposedLeader() {
    send(TERM).join();
    connections.sendNotification(
        "b", PeerFrame.newBuilder().setMinMatchIndex(MinMatchIndex.getDefaultInstance()).build());
    send(TERM).join();
    assertEquals(List.of(), server.minMatchIndexes);
  }

  @Test
  void deliversStatusRequestsAndNotifications() {
    remote.becomeFollower("a", 7);
    var request =
        PeerFrame.newBuilder().setStatusRequest(NodeStatusRequest.getDefaultInstance()).build();
    assertEquals("status of b", send(request).join().getStatus().getId());
    connections.sendNotification(
        "b", PeerFrame.newBuilder().setProgress(Progress.newBuilder().setAppliedIndex(4)).build());
    connections.sendNotification(
        "b",
        PeerFrame.newBuilder()
            .setLeadershipIntent(LeadershipIntent.newBuilder().setTerm(7))
            .build());
    connections.sendNotification(
        "b",
        PeerFrame.newBuilder().setProgressRequest(ProgressRequest.getDefaultInstance()).build());
    connections.sendNotification(
        "b",
        PeerFrame.newBuilder()
            .setMinMatchIndex(MinMatchIndex.newBuilder().setMatchIndex(-1))
            .build());
    await().until(() -> server.intents.size() == 1 && server.progressWanted.get() == 1);
    assertEquals(4, server.progress.getFirst().getAppliedIndex());
    await().until(() -> server.minMatchIndexes.equals(List.of(-1L)));
  }

  // ---- forwarded writes ----

  @Test
  void deliversElectionQueriesAndFormerLeaderReports() {
    var request =
        PeerFrame.newBuilder()
            .setFailureReportRequest(FailureReportRequest.newBuilder().setFormer("z").setTerm(7))
            .build();
    var response = send(request).join().getFailureReport();
    assertTrue(response.getVoted());
    assertEquals(
        "a", response.getProbeResult(), "the handler receives the peer ID from the handshake");
    var report =
        PeerFrame.newBuilder().setFormerLeader(FormerLeader.newBuilder().setTerm(6)).build();
    assertTrue(send(report).join().hasFailureReport());
    assertEquals(6, server.formerLeaders.getFirst().getTerm());
  }

  @Test
  void returnsForwardedResultsInRequestOrder() {
    var two =
        PeerFrame.newBuilder()
            .setForward(
                ForwardRequest.newBuilder()
                    .addWrites(WriteRequest.newBuilder().setSequence(1))
                    .addWrites(WriteRequest.newBuilder().setSequence(2)))
            .build();
    var response = send(two);
    await().until(() -> server.writes.size() == 2);
    server.writes.get(1).complete(WriteReply.newBuilder().setNode("second").build());
    server.writes.get(0).completeExceptionally(RequestException.refused("no"));
    var results = response.join().getForwarded().getResultsList();
    assertEquals(ErrorCode.REFUSED, results.get(0).getError().getCode());
    assertEquals("second", results.get(1).getReply().getNode());
  }

  @Test
  void anOversizedResultIsReportedAsAppliedAndKeepsTheConnection() {
    var response = send(WRITE);
    await().until(() -> server.writes.size() == 1);
    var previous =
        io.quorate.proto.v1.KeyValue.newBuilder()
            .setValue(ByteString.copyFrom(new byte[Dialer.MAX_FRAME_BYTES]));
    server
        .writes
        .getFirst()
        .complete(
            WriteReply.newBuilder()
                .setToken(ConsistencyToken.newBuilder().setIndex(12))
                .setResult(
                    OperationResult.newBuilder()
                        .setPut(PutResult.newBuilder().setPrevious(previous)))
                .build());
    Error error = response.join().getForwarded().getResults(0).getError();
    assertEquals(ErrorCode.RESULT_TOO_LARGE, error.getCode());
    assertEquals(Outcome.APPLIED, error.getOutcome());
    assertEquals(12, error.getIndex());
    assertEquals(7, send(TERM).join().getTerm().getTerm());
  }

  @Test
  void requestsMadeDuringTheHandshakeAreSentOnce() throws InterruptedException {
    int perThread = 2_000;
    List<CompletableFuture<PeerFrame>> responses = Collections.synchronizedList(new ArrayList<>());
    List<Thread> senders = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      senders.add(
          Thread.startVirtualThread(() -> {
            for (int n = 0; n < perThread; n++) {
              responses.add(send(WRITE));
            }
          }));
    }
    for (Thread sender : senders) {
      sender.join();
    }
    send(TERM).join();
    server.writes.forEach(write -> write.complete(WriteReply.getDefaultInstance()));
    responses.forEach(CompletableFuture::join);
    assertEquals(4 * perThread, server.writes.size());
  }

  @Test
  void doesNotDialOnTheCallingThread() {
    var dialingThread = new CompletableFuture<Thread>();
    Dialer dialer =
        address -> {
          dialingThread.complete(Thread.currentThread());
          return Dialer.plaintext().dial(address);
        };
    try (PeerConnectionManager manager =
        new PeerConnectionManager(local, dialer, ticker, NOPLogger.NOP_LOGGER)) {
      manager.request("b", TERM, clock.after(Duration.ofSeconds(20))).join();
    }
    assertNotSame(Thread.currentThread(), dialingThread.join());
  }

  // ---- connection failures ----

  @Test
  void anUndeliverableRequestIsReportedAsNotSent() {
    server.stop();
    assertFalse(connectionFailure(send(WRITE)).sent());
  }

  @Test
  void aRequestToAnUnknownPeerIsReportedAsNotSent() {
    assertFalse(
        connectionFailure(connections.request("z", TERM, clock.after(Duration.ofSeconds(1))))
            .sent());
  }

  @Test
  void aBrokenStreamFailsItsRequestsImmediately() {
    var response = send(WRITE);
    await().until(() -> server.writes.size() == 1);
    server.stop();
    assertTrue(connectionFailure(response).sent());
  }

  @Test
  void reconnectsWithin300MsOfAServerRestart() {
    send(TERM).join();
    server.stop();
    await().until(() -> !connections.isUp("b"));
    // Keep sending requests that fail until the reconnect backoff has reached its maximum.
    for (int i = 0; i < 10; i++) {
      clock.advance(Duration.ofSeconds(1));
      assertFalse(connectionFailure(send(TERM)).sent());
    }

    server.restart();
    clock.advance(Duration.ofMillis(300));

    assertTrue(send(TERM).join().hasTerm());
  }

  @Test
  void anIdleConnectionReconnectsAfterTheConfiguredDelay() {
    server.stop();
    Duration delay = Duration.ofSeconds(1);
    var dials = new AtomicInteger();
    Dialer dialer =
        address -> {
          dials.incrementAndGet();
          return Dialer.plaintext().dial(address);
        };
    try (var idle = new PeerConnectionManager(local, dialer, ticker, delay, NOPLogger.NOP_LOGGER)) {
      var request = idle.request("b", TERM, clock.after(Duration.ofSeconds(20)));
      assertFalse(connectionFailure(request).sent());
      server.restart();

      clock.advance(delay);
      idle.sweep();
      assertEquals(1, dials.get(), "reconnected too early");

      // The delay is added to the backoff.
      clock.advance(Duration.ofMillis(20));
      await().until(() -> idle.isUp("b"));
    }
  }

  @Test
  void doesNotSendToADifferentNodeAtTheAddress() {
    setPeerAddress("c", server.address());
    PeerConnectionException failure =
        connectionFailure(connections.request("c", WRITE, clock.after(Duration.ofSeconds(5))));
    assertFalse(failure.sent());
    assertTrue(server.writes.isEmpty());
  }

  @Test
  void doesNotSendToANodeOfAnotherGroup() {
    remote.groupId = "00000000-0000-0000-0000-000000000001";
    assertFalse(connectionFailure(send(WRITE)).sent());
    assertTrue(server.writes.isEmpty());
  }

  @Test
  void aTimedOutRequestIsReportedAsSent() {
    send(TERM).join();
    var response = connections.request("b", WRITE, clock.after(Duration.ofMillis(50)));
    await().until(() -> server.writes.size() == 1);
    clock.advance(Duration.ofMillis(50));
    PeerConnectionException failure = connectionFailure(response);
    assertTrue(failure.sent());
    assertTrue(failure.timedOut());
    assertEquals(7, send(TERM).join().getTerm().getTerm(), "the connection should still work");
  }

  @Test
  void aRequestThatWasSentInTimeWaitsForALateResponse() {
    Deadline sendBy = clock.after(Duration.ofMillis(100));
    var response = connections.request("b", WRITE, sendBy, clock.after(Duration.ofMinutes(1)));
    var impatient = connections.request("b", READ_INDEX, sendBy);
    await().until(() -> server.writes.size() == 1);
    clock.advance(Duration.ofMillis(400));
    assertTrue(connectionFailure(impatient).timedOut());
    server.writes.getFirst().complete(WriteReply.getDefaultInstance());
    assertTrue(response.join().hasForwarded());
  }

  @Test
  void aRequestThatCannotBeSentInTimeFailsBeforeItsDeadline() throws IOException {
    try (ServerSocket unresponsive = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      setPeerAddress(
          "b", unresponsive.getInetAddress().getHostAddress() + ":" + unresponsive.getLocalPort());
      var response =
          connections.request(
              "b", WRITE, clock.after(Duration.ZERO), clock.after(Duration.ofMinutes(1)));
      await()
          .until(() -> {
            connections.sweep();
            return response.isDone();
          });
      assertTrue(connectionFailure(response).timedOut());
      assertFalse(connectionFailure(response).sent());
    }
  }

  @Test
  void aHandshakeTimeoutFailsRequestsAsNotSent() throws IOException {
    try (ServerSocket unresponsive = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      setPeerAddress(
          "b", unresponsive.getInetAddress().getHostAddress() + ":" + unresponsive.getLocalPort());
      var response = send(WRITE);
      PeerConnectionException failure;
      try (var _ = unresponsive.accept()) {
        clock.advance(Duration.ofSeconds(4));
        failure = connectionFailure(response);
      }
      assertFalse(failure.sent());
      assertFalse(failure.timedOut(), "the request should fail well before its deadline");
    }
  }

  @Test
  void reconnectsWhenThePeerAddressChanges() {
    send(TERM).join();
    server.stop();
    try (TestPeerServer moved = new TestPeerServer(remote)) {
      setPeerAddress("b", moved.address());
      assertEquals(7, send(TERM).join().getTerm().getTerm());
    }
  }

  @Test
  void limitsInFlightRequests() {
    List<CompletableFuture<PeerFrame>> responses = new ArrayList<>();
    for (int i = 0; i < PeerConnection.MAX_PENDING_REQUESTS; i++) {
      responses.add(send(READ_INDEX));
    }
    Error error = error(send(READ_INDEX));
    assertEquals(ErrorCode.OVERLOADED, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    await()
        .atMost(20, SECONDS)
        .failFast(() -> responses.forEach(response -> response.getNow(null)))
        .until(() -> server.readIndexes.size() == PeerConnection.MAX_PENDING_REQUESTS);
    List.copyOf(server.readIndexes)
        .forEach(response -> response.complete(ReadIndexReply.getDefaultInstance()));
    responses.forEach(CompletableFuture::join);
    assertEquals(7, send(TERM).join().getTerm().getTerm());
  }

  @Test
  void closeFailsInFlightRequests() {
    var response = send(WRITE);
    await().until(() -> server.writes.size() == 1);
    connections.close();
    assertTrue(connectionFailure(response).sent());
    assertFalse(connectionFailure(send(WRITE)).sent());
  }
}
