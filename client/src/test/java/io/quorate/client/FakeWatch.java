package io.quorate.client;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The watch service of a {@link FakeCluster}. All nodes serve one list of events, two per response.
 * A cursor is a position in that list, and an event's revision is its number, counting from 1.
 */
final class FakeWatch {
  /** The ways in which a stream can break. */
  enum Cut {
    ERROR,
    END_OF_STREAM,
    CONNECTION
  }

  /** A request that a node has received. */
  record Attempt(String node, WatchRequest request) {}

  /** An entry of the list that stands for the end of the snapshot. */
  private static final WatchEvent SNAPSHOT_END = WatchEvent.getDefaultInstance();

  final List<Attempt> attempts = new CopyOnWriteArrayList<>();

  /** Returns the error with which a node refuses a new watch, or null to serve it. */
  volatile Function<FakeNode, @Nullable ErrorCode> refusal = node -> null;

  private final List<WatchEvent> events = new ArrayList<>();
  private final List<Stream> streams = new CopyOnWriteArrayList<>();
  private Cut cut = Cut.ERROR;
  private int responsesUntilCut = -1;
  private int cuts;
  private long sentBytes;

  WatchGrpc.WatchImplBase servedBy(FakeNode node) {
    return new WatchGrpc.WatchImplBase() {
      @Override
      public void watch(WatchRequest request, StreamObserver<WatchResponse> responses) {
        attempts.add(new Attempt(node.name(), request));
        var code = refusal.apply(node);
        if (code != null) {
          responses.onError(failure(code));
        } else {
          open(node, request, (ServerCallStreamObserver<WatchResponse>) responses);
        }
      }
    };
  }

  private static RuntimeException failure(ErrorCode code) {
    return FakeCluster.failure(Error.newBuilder().setCode(code).setMessage("scripted").build());
  }

  private synchronized void open(
      FakeNode node, WatchRequest request, ServerCallStreamObserver<WatchResponse> responses) {
    var start =
        request.hasCursor()
            ? Integer.parseInt(request.getCursor())
            : request.hasSnapshot() ? 0 : events.size();
    var stream = new Stream(node, responses, start);
    streams.add(stream);
    responses.setOnCancelHandler(() -> streams.remove(stream));
    responses.setOnReadyHandler(this::sendAll);
    sendAll();
  }

  /** Appends events atomically, and returns their revisions. */
  synchronized List<Long> append(int count, int valueBytes) {
    var kv =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8("key"))
            .setValue(ByteString.copyFrom(new byte[valueBytes]))
            .build();
    var revisions = new ArrayList<Long>();
    for (var i = 0; i < count; i++) {
      long revision = events.size() + 1L;
      revisions.add(revision);
      events.add(
          WatchEvent.newBuilder().setKv(kv).setRevision(revision).setCursor("" + revision).build());
    }
    sendAll();
    return revisions;
  }

  /** Appends a change of a key that is created once and never updated. */
  synchronized void append(WatchEvent.Type type, String key, long createRevision) {
    var kv =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setCreateRevision(createRevision)
            .setRevision(createRevision);
    events.add(WatchEvent.newBuilder().setType(type).setKv(kv).setLastInTransaction(true).build());
  }

  /** Discards all events, and fails the streams because their cursors have expired. */
  synchronized void expire() {
    events.clear();
    failStreams(ErrorCode.CURSOR_EXPIRED);
  }

  /** Sends the pending events, and returns whether a stream has been sent all of them. */
  synchronized boolean flush() {
    sendAll();
    return streams.stream().anyMatch(stream -> stream.position == events.size());
  }

  /** Makes the events so far the snapshot. */
  synchronized void endSnapshot() {
    events.add(SNAPSHOT_END);
  }

  /** Breaks a stream once, when it is about to send more than the given number of responses. */
  synchronized void cutAfter(int responses, Cut kind) {
    responsesUntilCut = responses;
    cut = kind;
  }

  synchronized int cuts() {
    return cuts;
  }

  synchronized long sentBytes() {
    return sentBytes;
  }

  int streams() {
    return streams.size();
  }

  /** Skips a change that matches no watch, and sends a progress mark. All streams must be idle. */
  synchronized void skipChange() {
    events.add(WatchEvent.newBuilder().setRevision(events.size() + 1L).build());
    for (var stream : streams) {
      stream.position = events.size();
      stream.responses.onNext(stream.atPosition(WatchResponse.newBuilder()));
    }
  }

  synchronized void failStreams(ErrorCode code) {
    var failed = List.copyOf(streams);
    streams.clear();
    failed.forEach(stream -> stream.responses.onError(failure(code)));
  }

  private synchronized void sendAll() {
    streams.forEach(Stream::send);
  }

  private final class Stream {
    final FakeNode node;
    final ServerCallStreamObserver<WatchResponse> responses;
    int position;
    boolean confirmed;

    Stream(FakeNode node, ServerCallStreamObserver<WatchResponse> responses, int position) {
      this.node = node;
      this.responses = responses;
      this.position = position;
    }

    void send() {
      while (node.isAlive() && responses.isReady() && (!confirmed || position < events.size())) {
        if (responsesUntilCut-- == 0) {
          breakStream();
          return;
        }
        var response = confirmed ? nextBatch() : atPosition(WatchResponse.newBuilder());
        confirmed = true;
        sentBytes += response.getSerializedSize();
        responses.onNext(response);
      }
    }

    private WatchResponse nextBatch() {
      var response = WatchResponse.newBuilder();
      while (position < events.size()
          && response.getEventsCount() < 2
          && !response.getSnapshotComplete()) {
        var event = events.get(position++);
        if (event.equals(SNAPSHOT_END)) {
          response.setSnapshotComplete(true);
        } else if (event.hasKv()) {
          response.addEvents(event);
        }
      }
      return atPosition(response);
    }

    WatchResponse atPosition(WatchResponse.Builder response) {
      return response.setCursor("" + position).setRevision(position).build();
    }

    private void breakStream() {
      cuts++;
      streams.remove(this);
      switch (cut) {
        case ERROR -> responses.onError(failure(ErrorCode.UNAVAILABLE));
        case END_OF_STREAM -> responses.onCompleted();
        // The client closes a connection whose request stream has ended.
        case CONNECTION -> node.closeStreams();
      }
    }
  }
}
