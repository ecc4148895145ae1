package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.reflect.Reflection;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.protocol.exceptions.TransferLeadershipException;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RaftAdminClientTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private record Call(TransferLeadershipRequest request, CompletableFuture<RaftClientReply> reply) {
    void finish(@Nullable RaftException failure) {
      reply.complete(
          RaftClientReply.newBuilder()
              .setRequest(request)
              .setSuccess(failure == null)
              .setException(failure)
              .build());
    }
  }

  private final List<Call> calls = new ArrayList<>();
  private final AtomicLong term = new AtomicLong();
  private final RaftAdminClient client =
      new RaftAdminClient(
          Reflection.newProxy(
              RaftServer.class,
              (_, _, arguments) -> {
                calls.add(
                    new Call((TransferLeadershipRequest) arguments[0], new CompletableFuture<>()));
                return calls.getLast().reply();
              }),
          new RaftAdminRequestFactory("a", RaftGroupId.randomId()),
          new RaftExceptionTranslator(() -> ""),
          term::get,
          Runnable::run);
  private boolean leaseSuspended;

  @BeforeEach
  void trackTheLease() {
    client.aroundTransfer(() -> leaseSuspended = true, () -> leaseSuspended = false);
  }

  @Test
  void aRejectedTransferDoesNotResumeTheLeaseDuringAnother() {
    var first = client.transferLeadership("b", TIMEOUT);
    var second = client.transferLeadership("c", TIMEOUT);
    while (!second.isDone()) {
      calls.getLast().finish(new TransferLeadershipException("a previous transfer exists"));
    }
    assertTrue(leaseSuspended);

    calls.getFirst().finish(null);
    first.join();
    assertFalse(leaseSuspended);
  }

  @Test
  void repeatsATransferThatTimesOutBeforeItsDeadline() {
    var transfer = client.transferLeadership("b", TIMEOUT);
    calls.getFirst().finish(new TransferLeadershipException("timed out"));
    assertEquals(2, calls.size());
    assertTrue(leaseSuspended);

    calls.getLast().finish(null);
    transfer.join();
    assertFalse(leaseSuspended);
  }

  @Test
  void doesNotRepeatATransferAfterAnElection() {
    var transfer = client.transferLeadership("b", TIMEOUT);
    term.incrementAndGet();
    calls.getFirst().finish(new TransferLeadershipException("another node was elected"));

    assertTrue(transfer.isCompletedExceptionally());
    assertEquals(1, calls.size());
    assertFalse(leaseSuspended);
  }

  @Test
  void theOutcomeStaysUnknownIfTheRepetitionIsRejected() {
    var transfer = client.transferLeadership("b", TIMEOUT);
    calls.getFirst().finish(new TransferLeadershipException("timed out"));
    calls.getLast().reply().completeExceptionally(RequestException.notLeader("", "not the leader"));

    var failure = assertThrows(CompletionException.class, transfer::join).getCause();
    assertEquals(
        Outcome.UNKNOWN, assertInstanceOf(RequestException.class, failure).error().getOutcome());
  }
}
