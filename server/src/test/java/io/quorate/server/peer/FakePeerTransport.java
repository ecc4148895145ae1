package io.quorate.server.peer;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.ReadIndexReply;
import io.quorate.proto.internal.v1.TermReply;
import io.quorate.server.api.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/**
 * A fake peer transport that records requests and notifications. The test supplies the responses.
 */
public final class FakePeerTransport implements PeerTransport {
  /** A recorded request, which the test can complete or fail. */
  public record SentRequest(
      String peer, PeerFrame frame, Deadline deadline, CompletableFuture<PeerFrame> response) {
    public void respondWithTerm(long term) {
      response.complete(
          PeerFrame.newBuilder().setTerm(TermReply.newBuilder().setTerm(term)).build());
    }

    public void respondWithReadIndex(long term, long index, long ageMs) {
      var reply =
          ReadIndexReply.newBuilder().setTerm(term).setIndex(index).setConfirmedAgeMs(ageMs);
      response.complete(PeerFrame.newBuilder().setReadIndex(reply).build());
    }

    /** Responds as a leader that has asked no other voter. */
    public void respondWithUnconfirmedIndex(long term, long index) {
      var reply = ReadIndexReply.newBuilder().setTerm(term).setIndex(index).setMustConfirm(true);
      response.complete(PeerFrame.newBuilder().setReadIndex(reply).build());
    }

    public void failConnection(boolean sent) {
      response.completeExceptionally(
          PeerConnectionException.broken(sent, "simulated connection failure"));
    }
  }

  /** A one-way message that the code under test has sent to a peer. */
  public record SentNotification(String peer, PeerFrame notification) {}

  public final List<SentNotification> notifications = new CopyOnWriteArrayList<>();
  public final List<SentRequest> requests = new CopyOnWriteArrayList<>();
  public volatile Consumer<SentRequest> onRequest = sentRequest -> {};

  @Override
  public CompletableFuture<PeerFrame> request(
      String peer, PeerFrame request, Deadline sendBy, Deadline deadline) {
    var sentRequest = new SentRequest(peer, request, deadline, new CompletableFuture<>());
    requests.add(sentRequest);
    onRequest.accept(sentRequest);
    return sentRequest.response;
  }

  @Override
  public void sendNotification(String peer, PeerFrame notification) {
    notifications.add(new SentNotification(peer, notification));
  }

  /** Blocks until the request with the given zero-based index has been sent, and returns it. */
  public SentRequest await(int index) {
    Awaitility.await().atMost(5, SECONDS).until(() -> requests.size() > index);
    return requests.get(index);
  }
}
