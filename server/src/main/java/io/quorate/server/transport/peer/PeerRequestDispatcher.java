package io.quorate.server.transport.peer;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.command.DecodedSize;
import io.quorate.proto.internal.v1.ElectionAnswer;
import io.quorate.proto.internal.v1.ForwardReply;
import io.quorate.proto.internal.v1.ForwardRequest;
import io.quorate.proto.internal.v1.ForwardResult;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.internal.v1.LinkHello;
import io.quorate.proto.internal.v1.TermReply;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemory;
import io.quorate.server.api.WriteApi;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Role;
import io.quorate.server.transport.rpc.Dialer;
import io.quorate.server.transport.rpc.Futures;
import io.quorate.server.transport.rpc.StatusMapper;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Answers what peers ask on their links. How much is in flight on a stream is bounded by the asking
 * side.
 */
public final class PeerRequestDispatcher implements AutoCloseable {

  private final Consensus replicator;
  private final PeerRequestHandlers answers;
  private final GroupFrames frames;

  private final Set<ServedStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /** Of this run of the process. */
  private final long incarnation = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);

  public PeerRequestDispatcher(Consensus replicator, PeerRequestHandlers answers) {
    this.replicator = replicator;
    this.answers = answers;
    this.frames = GroupFrames.of(replicator.groupId());
  }

  /** Serves one stream, which has a handler for its end; returns where its frames go. */
  public StreamObserver<LinkFrame> serve(StreamObserver<LinkFrame> replies) {
    ServedStream stream = new ServedStream((ServerCallStreamObserver<LinkFrame>) replies);
    streams.add(stream);
    if (closed) {
      close();
    }
    return stream;
  }

  /** Ends all streams: peers dial again, and find whatever goes on with the group here. */
  @Override
  public void close() {
    closed = true;
    streams.forEach(
        stream -> stream.end(Status.UNAVAILABLE.withDescription("its group closes").asException()));
    streams.clear();
  }

  private final class ServedStream implements StreamObserver<LinkFrame> {
    private final ServerCallStreamObserver<LinkFrame>
        replies; // called under its own lock: answers come from any thread
    private String peer = ""; // of the greeting
    private boolean greeted; // only touched by the stream's callbacks, which gRPC calls one by one
    private boolean refused;

    ServedStream(ServerCallStreamObserver<LinkFrame> replies) {
      this.replies = replies;
    }

    @Override
    public void onNext(LinkFrame frame) {
      if (refused) {
        return;
      }
      if (frame.hasHello()) {
        greet(frame);
      } else if (greeted) {
        answer(frame);
      } else {
        refuse(RequestException.invalid("a stream between nodes begins with a hello"));
      }
    }

    @Override
    public void onError(Throwable failure) {
      // The peer is gone. What it asked for goes on; the answers are dropped.
      streams.remove(this);
    }

    @Override
    public void onCompleted() {
      streams.remove(this);
      synchronized (replies) {
        if (!refused) {
          replies.onCompleted();
        }
      }
    }

    private void greet(LinkFrame frame) {
      LinkHello hello = frame.getHello();
      if (!hello.getTo().equals(replicator.self())) {
        refuse(
            RequestException.refused(
                "this is node " + replicator.self() + ", not " + hello.getTo()));
      } else if (!hello.getGroupId().equals(replicator.groupId())) {
        refuse(
            RequestException.of(
                ErrorCode.WRONG_CLUSTER,
                Outcome.NOT_APPLIED,
                "this node is a member of group "
                    + replicator.groupId()
                    + ", not "
                    + hello.getGroupId()));
      } else {
        greeted = true;
        peer = hello.getFrom();
        var answer =
            LinkHello.newBuilder()
                .setGroupId(replicator.groupId())
                .setFrom(replicator.self())
                .setTo(hello.getFrom())
                .setIncarnation(incarnation);
        reply(LinkFrame.newBuilder().setId(frame.getId()).setHello(answer));
      }
    }

    private void answer(LinkFrame frame) {
      try {
        frames
            .refusal(frame.getProtocol(), frame.getGroupId())
            .ifPresent(
                refusal -> {
                  throw refusal;
                });
        switch (frame.getKindCase()) {
          case FORWARD -> reply(frame, forward(frame.getForward(), peer));
          case TERM_REQUEST -> reply(frame, CompletableFuture.completedFuture(term()));
          case READ_INDEX_REQUEST ->
              reply(
                  frame,
                  answers
                      .readIndex()
                      .apply(frame.getReadIndexRequest())
                      .thenApply(index -> LinkFrame.newBuilder().setReadIndex(index)));
          case STATUS_REQUEST ->
              reply(LinkFrame.newBuilder().setId(frame.getId()).setStatus(answers.status().get()));
          case PROGRESS_WANTED -> answers.progressWanted().run();
          case PROGRESS -> answers.progress().accept(frame.getProgress());
          case REPLICAS -> answers.replicas().accept(frame.getReplicas());
          case COMMON_LOG -> answers.commonLog().accept(frame.getCommonLog().getMatchIndex());
          case LEADER_LOST -> answers.leaderLost().accept(peer, frame.getLeaderLost());
          case LEADERSHIP_INTENT -> answers.intent().accept(frame.getLeadershipIntent());
          case ELECTION_QUESTION ->
              reply(
                  frame,
                  answers
                      .election()
                      .apply(peer, frame.getElectionQuestion())
                      .thenApply(answer -> LinkFrame.newBuilder().setElectionAnswer(answer)));
          case FORMER_LEADER ->
              reply(
                  frame,
                  answers
                      .formerLeader()
                      .apply(frame.getFormerLeader())
                      .thenApply(
                          done ->
                              LinkFrame.newBuilder()
                                  .setElectionAnswer(ElectionAnswer.getDefaultInstance())));
          case COMPARE ->
              reply(
                  frame,
                  answers
                      .compare()
                      .apply(frame.getCompare())
                      .thenApply(answer -> LinkFrame.newBuilder().setCompared(answer)));
          case HELLO,
              FORWARDED,
              TERM,
              READ_INDEX,
              STATUS,
              ELECTION_ANSWER,
              COMPARED,
              ERROR,
              KIND_NOT_SET ->
              throw RequestException.invalid("not a question: " + frame.getKindCase());
        }
      } catch (RuntimeException e) {
        reply(LinkFrame.newBuilder().setId(frame.getId()).setError(StatusMapper.errorOf(e)));
      }
    }

    private void reply(LinkFrame question, CompletableFuture<LinkFrame.Builder> answer) {
      NodeThreads.whenDone(
          answer,
          (frame, failure) ->
              reply(
                  (frame == null
                          ? LinkFrame.newBuilder().setError(StatusMapper.errorOf(failure))
                          : frame)
                      .setId(question.getId())));
    }

    private void reply(LinkFrame.Builder frame) {
      LinkFrame built = frames.sign(frame);
      synchronized (replies) {
        if (!refused) {
          replies.onNext(built);
        }
      }
    }

    private void refuse(RequestException reason) {
      end(CheckpointStatus.toWire(reason));
    }

    private void end(StatusException why) {
      streams.remove(this);
      synchronized (replies) {
        if (!refused) {
          refused = true;
          replies.onError(why);
        }
      }
    }
  }

  /**
   * Only a voter may confirm a leader. Asking the term is enough: a vote for another leader raises
   * the voter's term before it is granted.
   */
  private LinkFrame.Builder term() {
    if (!answers.sound().getAsBoolean()) {
      throw RequestException.unavailable("this node is halted and confirms no leader");
    }
    Membership membership = replicator.membership();
    boolean followsPrimary = membership.allVoters().count() == 1;
    if (!followsPrimary && membership.allVoters().noneMatch(replicator.self()::equals)) {
      throw RequestException.unavailable("this node is not a voter and confirms no leader");
    }
    Leadership leadership = replicator.leadership();
    if (leadership.role() == Role.NONE) {
      throw RequestException.unavailable(
          "this node takes no part in its group now and confirms no leader");
    }
    return LinkFrame.newBuilder().setTerm(TermReply.newBuilder().setTerm(leadership.term()));
  }

  private CompletableFuture<LinkFrame.Builder> forward(ForwardRequest request, String peer) {
    List<WriteRequest> writes = request.getWritesList();
    Deadline latest = Deadline.ofRequest(1);
    for (WriteRequest write : writes) {
      latest = latest.orLater(Deadline.ofRequest(write.getTimeoutMs()));
    }
    RequestContext call =
        new RequestContext(
            latest, new Caller(Caller.Origin.NODE, replicator.membership().nameOf(peer)));
    RequestMemory.Reservation memory = RequestMemory.ofThisProcess().open();
    memory.grow(writes.stream().mapToLong(PeerRequestDispatcher::heapBytes).sum());
    List<CompletableFuture<ForwardResult>> results =
        Futures.callAll(
                writes.size(), () -> answers.writes().writeAll(writes, call, Futures.eventLoop()))
            .stream()
            .map(
                write ->
                    write.handle(
                        (reply, failure) ->
                            reply == null
                                ? ForwardResult.newBuilder()
                                    .setError(StatusMapper.errorOf(failure))
                                    .build()
                                : ForwardResult.newBuilder().setReply(reply).build()))
            .toList();
    return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
        .thenApply(
            done -> {
              memory.close();
              var reply = ForwardReply.newBuilder();
              int room = Dialer.FRAME_BYTES - 1024 * results.size();
              for (CompletableFuture<ForwardResult> result : results) {
                ForwardResult fitting = fitting(result.join(), room);
                room -= fitting.getSerializedSize();
                reply.addResults(fitting);
              }
              return LinkFrame.newBuilder().setForwarded(reply);
            });
  }

  /** Estimates the heap of a write until it is applied; a value has about two objects. */
  private static long heapBytes(WriteRequest write) {
    return 2L * write.getSerializedSize()
        + 2L * DecodedSize.OBJECT_BYTES * WriteApi.metadataValues(write.getOperation());
  }

  /** A frame over the limit would break the link and with it everything in flight. */
  private static ForwardResult fitting(ForwardResult result, int room) {
    if (result.getSerializedSize() <= room || result.hasError()) {
      return result;
    }
    String message =
        "applied, but its result of "
            + result.getSerializedSize()
            + " bytes is too large to be passed on; ask the leader itself";
    return ForwardResult.newBuilder()
        .setError(
            Error.newBuilder()
                .setCode(ErrorCode.TOO_LARGE)
                .setOutcome(Outcome.APPLIED)
                .setMessage(message)
                .setIndex(result.getReply().getToken().getIndex()))
        .build();
  }
}
