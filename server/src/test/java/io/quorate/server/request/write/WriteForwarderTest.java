package io.quorate.server.request.write;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.proto.internal.v1.ForwardReply;
import io.quorate.proto.internal.v1.ForwardResult;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OpenSession;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.ColdReads;
import io.quorate.server.concurrent.ManualClock;
import io.quorate.server.peer.FakeGroup;
import io.quorate.server.peer.FakePeerTransport;
import io.quorate.server.raft.LeaderChangeNotifier;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class WriteForwarderTest {
  private final FakeGroup group = new FakeGroup("a", "a", "b", "c").becomeFollower("b", 5);
  private final FakePeerTransport transport = new FakePeerTransport();
  private final List<Long> proposed = new CopyOnWriteArrayList<>();
  private volatile Runnable onProposal = () -> {};
  private final WriteForwarder forwarder =
      new WriteForwarder(
          group, transport, this::propose, new LeaderChangeNotifier(group), Optional::empty);

  private List<CompletableFuture<WriteReply>> propose(
      List<WriteRequest> writes, RequestContext call, Executor executor) {
    writes.forEach(write -> proposed.add(write.getSequence()));
    onProposal.run();
    return writes.stream()
        .map(_ -> CompletableFuture.completedFuture(WriteReply.getDefaultInstance()))
        .toList();
  }

  private CompletableFuture<WriteReply> forward(long sequence) {
    return forward(
        WriteRequest.newBuilder().setSessionId(1).setSequence(sequence).build(),
        Duration.ofSeconds(20));
  }

  private CompletableFuture<WriteReply> forward(WriteRequest write, Duration timeout) {
    return forwardAll(List.of(write), timeout).getFirst();
  }

  private List<CompletableFuture<WriteReply>> forwardAll(
      List<WriteRequest> writes, Duration timeout) {
    return forwarder.writeAll(writes, RequestContext.internal(timeout), Runnable::run);
  }

  private static Error error(CompletableFuture<?> future) {
    ExecutionException failure =
        assertThrows(ExecutionException.class, () -> future.get(20, TimeUnit.SECONDS));
    return assertInstanceOf(
            RequestException.class, ExceptionCauses.of(Objects.requireNonNull(failure.getCause())))
        .error();
  }

  private static void reply(FakePeerTransport.SentRequest asked) {
    var reply = ForwardReply.newBuilder();
    for (WriteRequest write : asked.frame().getForward().getWritesList()) {
      reply.addResults(
          ForwardResult.newBuilder()
              .setReply(WriteReply.newBuilder().setNode("did " + write.getSequence())));
    }
    asked.response().complete(PeerFrame.newBuilder().setForwarded(reply).build());
  }

  private static void reject(FakePeerTransport.SentRequest asked, RequestException rejection) {
    var reply =
        ForwardReply.newBuilder()
            .addResults(ForwardResult.newBuilder().setError(rejection.error()));
    asked.response().complete(PeerFrame.newBuilder().setForwarded(reply).build());
  }

  @Test
  void returnsTheLeadersReply() {
    var reply = forward(7);
    assertEquals("b", transport.await(0).peer());
    reply(transport.await(0));
    assertEquals("did 7", reply.join().getNode());
  }

  @Test
  void forwardsWritesWhileReadsWaitForTheDisk() throws InterruptedException {
    try (var reads = new ColdReads()) {
      var _ = forward(7);
      transport.await(0);
      assertTrue(reads.areStillBlocking());
    }
  }

  @Test
  void sendsTheRemainingTimeoutToTheLeader() {
    var _ = forward(WriteRequest.newBuilder().setTimeoutMs(60_000).build(), Duration.ofMillis(700));
    int timeoutMs = transport.await(0).frame().getForward().getWrites(0).getTimeoutMs();
    assertTrue(timeoutMs > 0 && timeoutMs <= 700, "was " + timeoutMs);
  }

  @Test
  void batchesWritesButSendsSlowOnesSeparately() {
    var all = Concern.newBuilder().setKind(Concern.Kind.ALL);
    WriteRequest put = WriteRequest.getDefaultInstance();
    WriteRequest toAll = WriteRequest.newBuilder().setConcern(all).build();
    WriteRequest open =
        WriteRequest.newBuilder()
            .setOperation(Operation.newBuilder().setOpenSession(OpenSession.getDefaultInstance()))
            .build();
    var _ = forwardAll(List.of(put, put, toAll, put, put, put, open, put), Duration.ofSeconds(20));
    assertEquals(
        List.of(1, 2, 1, 4),
        transport.requests.stream()
            .map(asked -> asked.frame().getForward().getWritesCount())
            .toList());
  }

  @Test
  void retriesAFailedBatchAsOneBatch() {
    WriteRequest put = WriteRequest.getDefaultInstance();
    var replies = forwardAll(List.of(put, put), Duration.ofSeconds(20));
    transport.await(0).failConnection(false);
    reply(transport.await(1));
    replies.forEach(reply -> assertEquals("did 0", reply.join().getNode()));
  }

  @Test
  void doesNotForwardAWriteTwice() {
    RequestContext forwarded =
        new RequestContext(
            Deadline.after(Duration.ofSeconds(20)), new Caller(Caller.Origin.NODE, "c"));
    var reply =
        forwarder
            .writeAll(List.of(WriteRequest.getDefaultInstance()), forwarded, Runnable::run)
            .getFirst();
    assertEquals(ErrorCode.NOT_LEADER, error(reply).getCode());
    assertTrue(transport.requests.isEmpty());
  }

  private static void awaitLatch(CountDownLatch latch) {
    try {
      assertTrue(latch.await(10, TimeUnit.SECONDS));
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void retriesAnUnsentWriteOnTheNextLeader() {
    var reply = forward(7);
    transport.await(0).failConnection(false);
    group.becomeFollower("c", 6);
    await().until(() -> transport.requests.getLast().peer().equals("c") || failRetryToOldLeader());
    reply(transport.requests.getLast());
    assertEquals("did 7", reply.join().getNode());
  }

  /**
   * If a write was forwarded to the former leader again, fails that request as undelivered. Always
   * returns false, so that the test's polling loop continues.
   */
  private boolean failRetryToOldLeader() {
    FakePeerTransport.SentRequest last = transport.requests.getLast();
    if (last.peer().equals("b") && !last.response().isDone()) {
      last.failConnection(false);
    }
    return false;
  }

  @Test
  void retriesOnTheNewLeaderAfterNotLeader() {
    var reply = forward(7);
    FakePeerTransport.SentRequest first = transport.await(0);
    group.becomeFollower("c", 6);
    reject(first, RequestException.notLeader("", "no"));
    assertEquals("c", transport.await(1).peer());
    reply(transport.await(1));
    assertEquals("did 7", reply.join().getNode());
  }

  @Test
  void reportsAnUnansweredWriteAsUnknownAndNeverResendsIt() {
    var reply = forward(7);
    transport.await(0).failConnection(true);
    Error error = error(reply);
    assertEquals(ErrorCode.LEADERSHIP_LOST, error.getCode());
    assertEquals(Outcome.UNKNOWN, error.getOutcome());
    assertTrue(error.getMessage().contains("name-b"), error.getMessage());
    group.becomeFollower("c", 6);
    assertEquals(1, transport.requests.size());
  }

  @Test
  void doesNotRetryAnErrorWithAnUnknownOutcome() {
    var reply = forward(7);
    reject(
        transport.await(0),
        RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, "who knows"));
    assertEquals(Outcome.UNKNOWN, error(reply).getOutcome());
    assertEquals(1, transport.requests.size());
  }

  @Test
  void returnsANonRetryableError() {
    var reply = forward(7);
    reject(transport.await(0), RequestException.tooLarge("much"));
    assertEquals(ErrorCode.TOO_LARGE, error(reply).getCode());
  }

  @Test
  void reportsAResponseWithoutAResultAsUnknown() {
    var reply = forward(7);
    transport.await(0).response().complete(PeerFrame.getDefaultInstance());
    assertEquals(Outcome.UNKNOWN, error(reply).getOutcome());
  }

  @Test
  void timesOutWithAnUnknownOutcomeIfTheLeaderIsUnresponsive() {
    Error error = error(forward(WriteRequest.getDefaultInstance(), Duration.ofMillis(50)));
    assertEquals(ErrorCode.TIMEOUT, error.getCode());
    assertEquals(Outcome.UNKNOWN, error.getOutcome());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTimedOutWriteStaysInTheWindowUntilItsFrameIsAnsweredOrLost(boolean lost) {
    var large = WriteRequest.newBuilder();
    large.getOperationBuilder().getPutBuilder().setValue(ByteString.copyFrom(new byte[1 << 20]));
    // A write can also time out before it is sent.
    while (transport.requests.isEmpty()) {
      var impatient = forward(large.build(), Duration.ofMillis(1));
      assertEquals(ErrorCode.TIMEOUT, error(impatient).getCode());
    }
    var next = forward(large.setSequence(7).build(), Duration.ofSeconds(20));
    var renewal = WriteRequest.newBuilder();
    renewal.getOperationBuilder().getLeaseKeepAliveBuilder().setLeaseId(1);
    var _ = forward(renewal.build(), Duration.ofSeconds(20));
    assertTrue(transport.await(1).frame().getForward().getUrgent(), "the renewal comes first");
    assertEquals(2, transport.requests.size());
    assertFalse(transport.await(0).deadline().isPast(), "the transport must keep waiting");

    if (lost) {
      transport.await(0).failConnection(true);
    } else {
      reply(transport.await(0));
    }
    reply(transport.await(2));
    assertEquals("did 7", next.join().getNode());
  }

  @Test
  void aReleaseDoesNotWaitForAWriteThatHasTimedOut() {
    while (transport.requests.isEmpty()) {
      var impatient = forward(WriteRequest.getDefaultInstance(), Duration.ofMillis(1));
      assertEquals(ErrorCode.TIMEOUT, error(impatient).getCode());
    }
    var release = WriteRequest.newBuilder();
    release.getOperationBuilder().getLeaseRevokeBuilder().setLeaseId(1);
    var _ = forward(release.build(), Duration.ofSeconds(20));
    assertEquals(2, transport.requests.size(), "the first frame's leader may never respond");
  }

  @RepeatedTest(3)
  void neverReportsASentWriteAsNotAppliedWhenItExpiresDuringBatching() {
    CountDownLatch go = new CountDownLatch(1);
    transport.onRequest = asked -> awaitLatch(go);
    List<WriteRequest> writes =
        IntStream.range(0, WriteForwarder.MAX_WRITES)
            .mapToObj(i ->
                WriteRequest.newBuilder().setSequence(i).setTimeoutMs(1 + i * 31 % 200).build())
            .toList();
    CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS).execute(go::countDown);
    var replies = forwardAll(writes, Duration.ofSeconds(20));
    Set<Long> withoutEffect =
        LongStream.range(0, replies.size())
            .filter(i -> error(replies.get((int) i)).getOutcome() == Outcome.NOT_APPLIED)
            .boxed()
            .collect(Collectors.toSet());
    assertEquals(
        List.of(),
        transport.requests.stream()
            .flatMap(asked -> asked.frame().getForward().getWritesList().stream())
            .map(WriteRequest::getSequence)
            .filter(withoutEffect::contains)
            .toList());
  }

  @Test
  void waitsForALeader() {
    group.becomeFollower("", 5);
    var reply = forward(7);
    assertTrue(transport.requests.isEmpty());
    group.becomeFollower("c", 6);
    assertEquals("c", transport.await(0).peer());
    reply(transport.await(0));
    assertEquals("did 7", reply.join().getNode());
  }

  @Test
  void failsAsUnavailableAndNotAppliedWithoutALeader() {
    group.becomeFollower("", 5);
    Error error = error(forward(WriteRequest.getDefaultInstance(), Duration.ofMillis(100)));
    assertEquals(ErrorCode.UNAVAILABLE, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
  }

  @Test
  void waitsAtMostTwoSecondsForALeader() {
    group.becomeFollower("", 5);
    var clock = new ManualClock();
    var call = new RequestContext(clock.after(Duration.ofMinutes(1)), Caller.SELF);
    var write = WriteRequest.newBuilder().setTimeoutMs(60_000).build();
    var reply = forwarder.writeAll(List.of(write), call, Runnable::run).getFirst();
    assertFalse(reply.isDone());

    clock.advance(Duration.ofSeconds(2));

    assertEquals(ErrorCode.UNAVAILABLE, error(reply).getCode());
  }

  @Test
  void proposesWritesOnceThisNodeIsTheLeader() {
    var reply = forward(7);
    group.becomeLeader(6);
    assertTrue(forwarder.mustForward(Caller.SELF), "a later write could overtake it");
    reject(transport.await(0), RequestException.notLeader("", "not the leader"));
    reply.join();
    assertEquals(List.of(7L), proposed);
    await().until(() -> !forwarder.mustForward(Caller.SELF));
  }

  @Test
  void passesHeldWritesToTheNewLeaderInOrder() {
    group.becomeLeader(6);
    forwarder.hold();
    var replies = List.of(forward(1), forward(2));
    group.becomeFollower("c", 7);
    forwarder.resume();
    var sent = transport.await(0);
    assertEquals("c", sent.peer());
    reply(sent);
    assertEquals(
        List.of("did 1", "did 2"), replies.stream().map(it -> it.join().getNode()).toList());
    assertEquals(List.of(), proposed);
  }

  @Test
  void holdsAWriteThatArrivesWhileEarlierOnesAreBeingProposed() {
    group.becomeLeader(6);
    onProposal =
        () -> {
          onProposal = () -> {};
          forwarder.hold();
          var _ = forward(2);
        };
    forward(1).join();
    assertEquals(List.of(1L), proposed);
    forwarder.resume();
    await().until(() -> proposed.equals(List.of(1L, 2L)));
  }

  @Test
  void proposesHeldWritesAfterAFailedTransferUnlessTheyHaveExpired() {
    group.becomeLeader(6);
    forwarder.hold();
    var expired = forward(WriteRequest.getDefaultInstance(), Duration.ofMillis(1));
    var held = forward(2);
    assertEquals(Outcome.NOT_APPLIED, error(expired).getOutcome());
    forwarder.resume();
    held.join();
    assertEquals(List.of(2L), proposed);
  }

  @Test
  void limitsTheNumberOfWritesInFlight() {
    var write = WriteRequest.newBuilder().setTimeoutMs(60_000).build();
    var replies =
        forwardAll(Collections.nCopies(WriteForwarder.MAX_WRITES, write), Duration.ofMinutes(1));
    var waiting = replies.stream().filter(reply -> !reply.isDone()).toList();
    assertEquals(0.8 * WriteForwarder.MAX_WRITES, waiting.size(), 5);
    assertEquals(ErrorCode.OVERLOADED, error(forward(0)).getCode());
    var sent = List.copyOf(transport.requests);
    transport.onRequest = WriteForwarderTest::reply;
    sent.forEach(WriteForwarderTest::reply);
    waiting.forEach(CompletableFuture::join);
    assertFalse(forward(0).isCompletedExceptionally());
  }

  @Test
  void namesTheByteLimitWhenItIsExceeded() {
    var put = Put.newBuilder().setValue(ByteString.copyFrom(new byte[1 << 20]));
    var write = WriteRequest.newBuilder().setOperation(Operation.newBuilder().setPut(put)).build();
    group.becomeFollower("", 5);
    var replies = forwardAll(Collections.nCopies(64, write), Duration.ofSeconds(1));
    String message = error(replies.getLast()).getMessage();
    assertTrue(message.endsWith("64 MiB"), message);
  }
}
