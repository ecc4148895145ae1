package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class KvStreamTest {
  private final TestGrpcServer server = new TestGrpcServer();

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void sendsTheTopologyFirstAndThenItsChanges() {
    TestGrpcServer.Client client = server.stream().receiveAll();
    await().until(() -> !client.frames.isEmpty());
    assertEquals("n1:7400", client.frames.getFirst().getTopology().getLeader());

    server.topology.change(Topology.newBuilder().setTerm(2).setLeader("n2:7400").build());
    await().until(() -> client.topologies().size() == 2);
    assertEquals("n2:7400", client.topologies().getLast().getLeader());

    // The topology has not changed, so the server must not send it to the client again.
    server.topology.change(server.topology.current());
    client.send(TestGrpcServer.write(1));
    client.awaitReplies(1);
    assertEquals(2, client.topologies().size());
  }

  @Test
  void aQueryIsCanceledByItsIdOrByTheEndOfItsStream() {
    server.reads.gate = new CompletableFuture<>();
    TestGrpcServer.Client client = server.stream().receiveAll();
    Request.Builder query = Request.newBuilder();
    query.getReadBuilder().getQueryDocumentsBuilder().setCollection("c");
    client.send(query.setId(1).build());
    await().until(() -> server.reads.served.get() == 1);
    var first = server.reads.lastContext.canceled();
    client.send(query.setId(2).build());
    client.out().onNext(ClientFrame.newBuilder().addCanceledIds(9).addCanceledIds(1).build());
    await().until(first::getAsBoolean);
    var second = server.reads.lastContext.canceled();
    assertFalse(second.getAsBoolean());
    client.out().cancel("the client is gone", null);
    await().until(second::getAsBoolean);
    server.reads.gate.complete(null);
  }

  @Test
  void repliesCanArriveOutOfOrder() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    client.send(TestGrpcServer.write(1), TestGrpcServer.write(2));
    client.send(TestGrpcServer.read(3));
    await().until(() -> server.writes.pending.size() == 2);
    client.awaitReplies(1);
    completeWrite(1);
    client.awaitReplies(2);
    completeWrite(0);
    List<Reply> replies = client.awaitReplies(3);
    assertEquals(List.of(3L, 2L, 1L), replies.stream().map(Reply::getId).toList());
    assertEquals(
        2,
        replies.get(1).getWrite().getResult().getPut().getVersion(),
        "the reply belongs to another request");
  }

  @Test
  void manyPipelinedRequestsShareFrames() {
    TestGrpcServer.Client client = server.stream().receiveAll();
    int count = 5_000;
    for (long id = 1; id <= count; id += 100) {
      client.send(
          LongStream.range(id, id + 100)
              .mapToObj(it -> it % 3 == 0 ? TestGrpcServer.read(it) : TestGrpcServer.write(it))
              .toList());
    }
    Set<Long> ids =
        client.awaitReplies(count).stream().map(Reply::getId).collect(Collectors.toSet());
    assertEquals(count, ids.size());
    assertTrue(
        client.frames.size() < count / 2,
        () -> client.frames.size() + " frames for " + count + " replies");
  }

  @Test
  void sendsRepliesThatCompleteTogetherInOneFrame() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    int count = 300;
    client.send(LongStream.rangeClosed(1, count).mapToObj(TestGrpcServer::write).toList());
    await().until(() -> server.writes.pending.size() == count);
    server
        .writes
        .pending
        .getFirst()
        .replyExecutor()
        .execute(() -> IntStream.range(0, count).forEach(this::completeWrite));
    client.awaitReplies(count);
    assertEquals(1, client.frames.stream().filter(frame -> frame.getRepliesCount() > 0).count());
  }

  @Test
  void batchesGetsWithTheSameOptions() {
    TestGrpcServer.Client client = server.stream().receiveAll();
    var requests = new ArrayList<Request>();
    for (long id = 1; id <= 100; id++) {
      requests.add(TestGrpcServer.read(id));
    }
    for (long id = 101; id <= 103; id++) {
      Request other = TestGrpcServer.read(id);
      requests.add(
          other.toBuilder()
              .setRead(
                  other.getRead().toBuilder()
                      .setOptions(ReadOptions.newBuilder().setConsistency(Consistency.EVENTUAL)))
              .build());
    }
    client.send(requests);
    client.awaitReplies(103);
    assertEquals(
        List.of(3, 100 - KvStream.MAX_GET_BATCH, KvStream.MAX_GET_BATCH),
        server.reads.batchSizes.stream().sorted().toList());
  }

  @Test
  void failuresAreTypedAndNameTheNode() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    WriteRequest tooLarge = TestGrpcServer.put(2, TestGrpcServer.VALUE_BYTES + 1);
    WriteRequest empty = WriteRequest.getDefaultInstance();
    WriteRequest zeroMembers =
        TestGrpcServer.put(4, 1).toBuilder()
            .setConcern(Concern.newBuilder().setKind(Concern.Kind.MEMBERS))
            .build();
    WriteRequest stale = TestGrpcServer.put(5, 1).toBuilder().setAcknowledged(5).build();
    client.send(
        TestGrpcServer.write(1),
        request(2, tooLarge),
        request(3, empty),
        request(4, zeroMembers),
        request(5, stale));
    client.send(Request.newBuilder().setId(6).build());
    await().until(() -> server.writes.pending.size() == 1);
    server
        .writes
        .pending
        .getFirst()
        .reply()
        .completeExceptionally(RequestException.leadershipLost("leadership was lost"));
    List<Reply> replies = client.awaitReplies(6);
    assertError(replies, 1, ErrorCode.LEADERSHIP_LOST, Outcome.UNKNOWN, "leadership was lost");
    assertError(replies, 2, ErrorCode.TOO_LARGE, Outcome.NOT_APPLIED, "limits.value_bytes");
    assertError(
        replies, 3, ErrorCode.INVALID_ARGUMENT, Outcome.NOT_APPLIED, "the operation is empty");
    assertError(replies, 4, ErrorCode.INVALID_ARGUMENT, Outcome.NOT_APPLIED, "at least 1 member");
    assertError(
        replies,
        5,
        ErrorCode.INVALID_ARGUMENT,
        Outcome.NOT_APPLIED,
        "already marked as acknowledged");
    assertError(
        replies, 6, ErrorCode.INVALID_ARGUMENT, Outcome.NOT_APPLIED, "the request is empty");
  }

  @Test
  void anUnexpectedExceptionIsInternalAndLeavesTheStreamOpen() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    client.send(TestGrpcServer.write(1));
    await().until(() -> server.writes.pending.size() == 1);
    server
        .writes
        .pending
        .getFirst()
        .reply()
        .completeExceptionally(new IllegalStateException("a test's bug"));
    assertError(client.awaitReplies(1), 1, ErrorCode.INTERNAL, Outcome.UNKNOWN, "a test's bug");
    server.writes.paused = false;
    client.send(TestGrpcServer.write(2));
    client.awaitReplies(2);
  }

  @Test
  void rejectsRequestsBeyondTheInFlightLimit() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    client.send(
        LongStream.rangeClosed(1, KvStream.MAX_IN_FLIGHT + 5)
            .mapToObj(TestGrpcServer::write)
            .toList());
    List<Reply> rejected = client.awaitReplies(5);
    assertEquals(KvStream.MAX_IN_FLIGHT, server.writes.pending.size());
    rejected.forEach(reply -> assertEquals(ErrorCode.OVERLOADED, reply.getError().getCode()));
    assertTrue(rejected.getFirst().getError().getRetryAfterMs() > 0);
    server.writes.paused = false;
    completeWrite(0);
    client.awaitReplies(6);
    client.send(TestGrpcServer.write(99_999));
    assertEquals(
        99_999,
        client.awaitReplies(7).getLast().getId(),
        "a request is accepted once a slot is free");
  }

  @Test
  void admitsARenewalBeyondTheInFlightLimit() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    client.send(
        LongStream.rangeClosed(1, KvStream.MAX_IN_FLIGHT).mapToObj(TestGrpcServer::write).toList());
    assertAdmitsOnlyTheRenewal(client);
  }

  @Test
  void admitsARenewalOfAClientThatHasUsedItsShareOfMemory() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    client.send(TestGrpcServer.write(1));
    await().until(() -> server.writes.pending.size() == 1);
    ClientKey name = server.writes.pending.getFirst().context().caller().client();
    var held = new ArrayList<RequestMemoryLimiter.Reservation>();
    try {
      // Take five sixths of the memory, which includes the whole allowance for small requests.
      long total = Runtime.getRuntime().maxMemory() / 4 * 5 / 6;
      for (long bytes = 0; bytes < total; bytes += 16 << 10) {
        held.add(server.process.requests().open(name));
        held.getLast().resize(16 << 10);
      }
      assertAdmitsOnlyTheRenewal(client);
    } finally {
      held.forEach(RequestMemoryLimiter.Reservation::close);
    }
  }

  private void assertAdmitsOnlyTheRenewal(TestGrpcServer.Client client) {
    var renewal = WriteRequest.newBuilder();
    renewal.getOperationBuilder().getLeaseKeepAliveBuilder().setLeaseId(7);
    client.send(TestGrpcServer.write(20_001), request(20_002, renewal.build()));
    assertEquals(ErrorCode.OVERLOADED, client.awaitReplies(1).getFirst().getError().getCode());
    await().until(() -> server.writes.pending.getLast().request().equals(renewal.build()));
    IntStream.range(0, server.writes.pending.size()).forEach(this::completeWrite);
  }

  @Test
  void appliesBackpressureToAClientThatDoesNotRead() {
    server.reads.valueBytes = 100_000;
    TestGrpcServer.Client client = server.stream();
    int below = (int) (KvStream.SLOW_READER_BYTES / 100_000) / 2;
    // Send the first reads one at a time, so that the server learns how large replies are.
    for (int id = 0; id < below; id++) {
      int sent = id + 1;
      client.send(TestGrpcServer.read(id));
      await().until(() -> server.reads.served.get() == sent);
    }
    // This many reads produce 100 MB of replies, far above the backpressure threshold.
    int total = 1_000;
    for (int id = below; id < total; id++) {
      client.send(TestGrpcServer.read(id));
    }
    int bound = below * 2 + 40;
    await()
        .during(Duration.ofMillis(500))
        .atMost(Duration.ofSeconds(20))
        .until(() -> server.reads.served.get() <= bound);
    client.receiveAll();
    List<Reply> replies = client.awaitReplies(total);
    assertEquals(
        total, replies.stream().filter(Reply::hasRead).count(), "no read should be rejected");
  }

  @Test
  void limitsInFlightWritesThatReturnValues() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    int total = 1_000;
    client.send(LongStream.rangeClosed(1, total).mapToObj(KvStreamTest::swap).toList());
    int capacity = (int) (KvStream.SLOW_READER_BYTES / KvStream.RETURNED_VALUES_ESTIMATE_BYTES);
    await().during(Duration.ofMillis(200)).until(() -> server.writes.pending.size() == capacity);
    server.writes.paused = false;
    IntStream.range(0, capacity).forEach(this::completeWrite);
    assertTrue(
        client.awaitReplies(total).stream().allMatch(Reply::hasWrite),
        "no write should be rejected");
  }

  private static Request swap(long id) {
    Request.Builder swap = TestGrpcServer.write(id).toBuilder();
    swap.getWriteBuilder().getOperationBuilder().getPutBuilder().setReturnPrevious(true);
    return swap.build();
  }

  @Test
  void rejectsLargeReadsInsteadOfBufferingTheirReplies() {
    server.reads.valueBytes = 1_000_000;
    server.reads.gate = new CompletableFuture<>();
    TestGrpcServer.Client client = server.stream();
    client.send(LongStream.range(0, 200).mapToObj(TestGrpcServer::read).toList());
    await().until(() -> server.reads.served.get() == 200);
    // Let the reads complete. This produces 200 MB of replies that the client does not read.
    server.reads.gate.complete(null);
    client.receiveAll();
    List<Reply> replies = client.awaitReplies(200);
    List<Reply> rejected = replies.stream().filter(Reply::hasError).toList();
    assertTrue(rejected.size() > 100, () -> "only " + rejected.size() + " reads were rejected");
    rejected.forEach(it -> assertEquals(ErrorCode.OVERLOADED, it.getError().getCode()));
    assertTrue(replies.size() > rejected.size(), "all reads were rejected");
  }

  @Test
  void aHalfClosedStreamCompletesAfterItsReplies() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    client.send(TestGrpcServer.write(1));
    client.out().onCompleted();
    await().until(() -> server.writes.pending.size() == 1);
    assertFalse(client.completed);
    completeWrite(0);
    await().until(() -> client.completed);
    assertEquals(1, client.replies().size());
    assertEquals(0, server.topology.listeners.size(), "the topology listener was not removed");
  }

  @Test
  void closeRejectsNewRequestsAndCompletesInFlightOnes() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    client.send(TestGrpcServer.write(1));
    await().until(() -> server.writes.pending.size() == 1);
    server.kv.close();
    client.send(TestGrpcServer.write(2));
    assertError(
        client.awaitReplies(1), 2, ErrorCode.UNAVAILABLE, Outcome.NOT_APPLIED, "shutting down");
    completeWrite(0);
    await().until(() -> client.completed);
    assertEquals(2, client.replies().size());
  }

  @Test
  void releasesResourcesWhenTheClientCancels() {
    server.writes.paused = true;
    TestGrpcServer.Client client = server.stream().receiveAll();
    client.send(TestGrpcServer.write(1));
    await().until(() -> server.writes.pending.size() == 1);
    client.out().cancel("gone", null);
    await().until(() -> server.topology.listeners.isEmpty());
    // Completing a write must not throw after the client has disconnected.
    completeWrite(0);
    assertNotNull(client.failure);
  }

  @Test
  void anOversizedFrameClosesTheStream() {
    TestGrpcServer.Client client = server.stream().receiveAll();
    List<Request> requests = new ArrayList<>();
    for (int id = 0; id < 5_000; id++) {
      requests.add(request(id, TestGrpcServer.put(id + 1, TestGrpcServer.VALUE_BYTES)));
    }
    // The requests form a single frame of 5 MB, which exceeds the size limit.
    client.send(requests);
    await().until(() -> client.failure != null);
    assertEquals(0, server.writes.pending.size());
  }

  private void completeWrite(int index) {
    FakeWrites.PendingWrite pending = server.writes.pending.get(index);
    pending.reply().complete(FakeWrites.reply(pending.request()));
  }

  private static Request request(long id, WriteRequest write) {
    return Request.newBuilder().setId(id).setWrite(write).build();
  }

  private static void assertError(
      List<Reply> replies, long id, ErrorCode code, Outcome outcome, String part) {
    var error =
        replies.stream().filter(reply -> reply.getId() == id).findFirst().orElseThrow().getError();
    assertEquals(code, error.getCode());
    assertEquals(outcome, error.getOutcome());
    assertEquals("n1", error.getNode());
    assertTrue(error.getMessage().contains(part), error.getMessage());
  }
}
