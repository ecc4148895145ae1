package io.quorate.server.cluster.election;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.reflect.Reflection;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PrepareTransferRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.peer.FakePeerTransport;
import io.quorate.server.storage.state.StateAccess;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class TransferPreparationTest {
  private final FakeReplicator replicator =
      new FakeReplicator("a").members(List.of(peer("a"), peer("b"), peer("c")), List.of());
  private final FakePeerTransport transport = new FakePeerTransport();
  private final Set<String> connected = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Object> awaitedIndex = new CompletableFuture<>();
  private final CompletableFuture<Void> applied = new CompletableFuture<>();
  private final AtomicInteger warmUpPolls = new AtomicInteger(3);
  private final TransferPreparation preparation =
      new TransferPreparation(
          replicator,
          Reflection.newProxy(
              StateAccess.class,
              (_, _, arguments) -> {
                awaitedIndex.complete(arguments[0]);
                return applied;
              }),
          transport,
          peer -> connected.add(peer) || connected.contains(peer),
          () -> warmUpPolls.getAndDecrement() > 0);

  @Test
  void theTargetConnectsWarmsUpAndAppliesTheLeadersEntriesBeforeItReplies() {
    var reply = preparation.handle(request(Duration.ofMinutes(1)));
    await().until(awaitedIndex::isDone);
    assertEquals(7L, awaitedIndex.join());
    assertEquals(Set.of("b", "c"), connected);
    assertTrue(warmUpPolls.get() < 0);
    assertFalse(reply.isDone());

    applied.complete(null);
    reply.join();
  }

  @Test
  void aSlowTargetRepliesAtTheDeadline() {
    preparation.handle(request(Duration.ofMillis(1))).join();
  }

  @Test
  void theTargetGetsAtMostHalfOfTheTransfersTime() {
    replicator.lead(2);
    transport.onRequest = sent -> sent.response().complete(PeerFrame.getDefaultInstance());
    preparation.prepare(peer("b"), List.of(), Deadline.after(Duration.ofSeconds(4)));

    var request = transport.requests.getFirst().frame().getPrepareTransfer();
    assertEquals(replicator.commitIndex, request.getIndex());
    assertTrue(request.getTimeoutMs() <= 2000, request::toString);
  }

  @Test
  void preparesOtherVotersFirstAndIgnoresTheirFailures() {
    replicator.lead(2);
    transport.onRequest =
        sent -> {
          if (sent.peer().equals("c")) {
            sent.failConnection(true);
          } else {
            sent.response().complete(PeerFrame.getDefaultInstance());
          }
        };
    preparation.prepare(peer("b"), List.of(peer("c")), Deadline.after(Duration.ofMinutes(1)));

    assertEquals("c", transport.requests.getFirst().peer());
    assertEquals("b", transport.requests.getLast().peer());
  }

  @Test
  void waitsOnlyForTheVotersThatAMajorityNeeds() throws Exception {
    replicator.members(List.of(peer("a"), peer("b"), peer("c"), peer("d"), peer("e")), List.of());
    replicator.lead(2);
    transport.onRequest =
        sent -> {
          if (Set.of("b", "c").contains(sent.peer())) {
            sent.response().complete(PeerFrame.getDefaultInstance());
          }
        };
    var others = List.of(peer("e"), peer("d"), peer("c"));
    var prepared =
        CompletableFuture.runAsync(
            () -> preparation.prepare(peer("b"), others, Deadline.after(Duration.ofMinutes(1))));
    await().during(Duration.ofMillis(200)).until(() -> transport.requests.size() == 4);
    assertFalse(prepared.isDone());

    transport.requests.getFirst().response().complete(PeerFrame.getDefaultInstance());
    prepared.get(10, TimeUnit.SECONDS);
  }

  @Test
  void refusesATargetThatDoesNotRespond() {
    replicator.lead(2);
    transport.onRequest = sent -> sent.failConnection(true);
    var deadline = Deadline.after(Duration.ofMinutes(1));
    var refusal =
        assertThrows(
            RequestException.class, () -> preparation.prepare(peer("b"), List.of(), deadline));
    assertEquals(ErrorCode.REFUSED, refusal.error().getCode());
  }

  private static PrepareTransferRequest request(Duration timeout) {
    return PrepareTransferRequest.newBuilder()
        .setIndex(7)
        .setTimeoutMs((int) timeout.toMillis())
        .build();
  }
}
