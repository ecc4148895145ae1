package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.Limits;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaseGrant;
import io.quorate.proto.v1.OpenSession;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.TestOperations;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.peer.FakeGroup;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.security.Authorizer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WriteServiceTest {
  private static final WriteRequest OPEN =
      write(
          Operation.newBuilder()
              .setOpenSession(OpenSession.newBuilder().setClient("c").setSessionId(7)));

  private final List<Command> logged = new CopyOnWriteArrayList<>();
  private final List<Requester> requesters = new CopyOnWriteArrayList<>();
  private volatile int entryVersion = Entry.VERSION;
  private volatile Predicate<String> isWitness = _ -> false;
  private final FakeGroup group = new FakeGroup("a", "a", "b", "c");
  private final Ticker ticker = new Ticker();
  private final Proposer proposer =
      TestProposers.start(group, ticker, () -> entryVersion, System::nanoTime);
  private final WriteService service =
      new WriteService(
          group,
          proposer,
          new WriteConcernWaiter(
              group, new ReplicationTracker(Runnable::run), _ -> false, id -> isWitness.test(id)),
          (requests, call, answering) ->
              List.of(CompletableFuture.failedFuture(new AssertionError())),
          _ -> false,
          new WriteValidator(1 << 20),
          new WriteReplyBuilder(group.groupId(), "a", _ -> 0),
          Optional::empty,
          _ -> false,
          Authorizer.DISABLED,
          ProcessResources.unshared().requests());

  @BeforeEach
  void commitImmediately() {
    group.becomeLeader(2);
    group.proposals =
        entry -> {
          entry.commands().forEach(proposed -> logged.add(proposed.command()));
          entry.commands().forEach(proposed -> requesters.add(proposed.requester()));
          return CompletableFuture.completedFuture(
              new CommittedEntry(
                  new TermIndex(2, logged.size()),
                  entry.commands().stream()
                      .map(proposed -> new AppliedCommand(Results.DONE, logged.size(), false))
                      .toList(),
                  0));
        };
  }

  @AfterEach
  void close() {
    proposer.close();
    ticker.close();
  }

  private static WriteRequest write(Operation.Builder operation) {
    return WriteRequest.newBuilder().setOperation(operation).build();
  }

  private CompletableFuture<WriteReply> write(WriteRequest request) {
    return service
        .writeAll(List.of(request), RequestContext.internal(Duration.ofSeconds(30)), Runnable::run)
        .getFirst();
  }

  private CompletableFuture<WriteReply> grant(long id) {
    return write(
        write(
            Operation.newBuilder()
                .setLeaseGrant(LeaseGrant.newBuilder().setLeaseId(id).setTtlMs(5_000))));
  }

  @Test
  void anInvalidWriteDoesNotFailItsBatch() {
    WriteRequest put =
        write(
            Operation.newBuilder().setPut(Put.newBuilder().setKey(ByteString.copyFromUtf8("key"))));
    List<CompletableFuture<WriteReply>> replies =
        service.writeAll(
            List.of(put, WriteRequest.getDefaultInstance(), put),
            RequestContext.internal(Duration.ofSeconds(30)),
            Runnable::run);
    assertTrue(replies.get(0).join().hasToken());
    assertTrue(replies.get(2).join().hasToken());
    assertInstanceOf(RequestException.class, replies.get(1).exceptionNow());
  }

  @Test
  void aReplayCannotNameItselfOrExceedTheLimitsOnUsersAndResults() throws Exception {
    String replay = "%s operation { transaction { replay { requests { id { %s } } } } }";
    for (String text :
        List.of(
            replay.formatted("session_id: 1 sequence: 2", "session_id: 1 sequence: 2"),
            replay.formatted("idempotency_key { key: 'k' }", "idempotency_key: 'k'"),
            replay.formatted("", "idempotency_key: 'k' user: '" + "u".repeat(65) + "'"))) {
      var failure = write(TextFormat.parse(text, WriteRequest.class)).exceptionNow();
      assertEquals(ErrorCode.INVALID_ARGUMENT, ((RequestException) failure).error().getCode());
    }
    String parts = "results { empty {} } ".repeat(Limits.WRITE_VALUES / 2);
    String large =
        replay.formatted("", "idempotency_key: 'k' } result { transaction { " + parts + "}");
    var failure = write(TextFormat.parse(large, WriteRequest.class)).exceptionNow();
    assertEquals(ErrorCode.TOO_LARGE, ((RequestException) failure).error().getCode());
    String valid = replay.formatted("session_id: 1 sequence: 3", "session_id: 1 sequence: 2");
    assertTrue(write(TextFormat.parse(valid, WriteRequest.class)).join().hasToken());
  }

  @Test
  void anUnexpectedExceptionInOneWriteDoesNotFailItsBatch() {
    // Only a write with this concern makes the service ask which members are witnesses.
    WriteRequest failing =
        OPEN.toBuilder()
            .setConcern(Concern.newBuilder().setKind(Concern.Kind.MEMBERS).setMembers(1))
            .build();
    isWitness =
        _ -> {
          throw new IllegalStateException("injected bug");
        };
    WriteRequest grant =
        write(Operation.newBuilder().setLeaseGrant(LeaseGrant.newBuilder().setTtlMs(5_000)));
    List<CompletableFuture<WriteReply>> replies =
        service.writeAll(
            List.of(grant, failing, grant),
            RequestContext.internal(Duration.ofSeconds(30)),
            Runnable::run);
    assertInstanceOf(IllegalStateException.class, replies.get(1).exceptionNow());
    replies.getFirst().join();
    replies.getLast().join();
  }

  private CompletableFuture<WriteReply> writeAsAlice(WriteRequest request, boolean restricted) {
    var caller = Caller.SELF.authorizedAs(new Principal("alice", "", "", restricted));
    var call = new RequestContext(Deadline.after(Duration.ofSeconds(30)), caller);
    return service.writeAll(List.of(request), call, Runnable::run).getFirst();
  }

  @Test
  void logsTheUserOnlyIfItAffectsTheResult() {
    WriteRequest put =
        write(Operation.newBuilder().setPut(Put.newBuilder().setKey(ByteString.copyFromUtf8("k"))));
    writeAsAlice(OPEN, false).join();
    writeAsAlice(put, false).join();
    writeAsAlice(put, true).join();
    assertEquals(
        List.of(new Requester("alice", false), Requester.NONE, new Requester("alice", true)),
        requesters);
  }

  @Test
  void aWriteThatNeedsANewerEntryVersionIsNeitherLoggedNorForwarded() {
    entryVersion = 0;

    WriteRequest put =
        write(
            Operation.newBuilder()
                .setPut(Put.newBuilder().setKey(ByteString.copyFromUtf8("k")).setTtlMs(5)));
    assertEquals(ErrorCode.UNAVAILABLE, errorOf(put));
    group.becomeFollower("b", 3);
    assertEquals(ErrorCode.NOT_LEADER, errorOf(put));
    assertEquals(List.of(), logged);
  }

  private ErrorCode errorOf(WriteRequest request) {
    var failure = assertThrows(CompletionException.class, write(request)::join);
    return assertInstanceOf(RequestException.class, failure.getCause()).error().getCode();
  }

  @Test
  void assignsRandomSessionIds() {
    write(OPEN).join();
    write(OPEN).join();
    long first = ((ClientOperation) logged.get(0)).operation().getOpenSession().getSessionId();
    long second = ((ClientOperation) logged.get(1)).operation().getOpenSession().getSessionId();
    assertNotEquals(first, second);
    // Session IDs derived from log positions would stay far below 2^32, so larger IDs must be
    // random.
    assertTrue(Math.min(first, second) > 1L << 32, first + " and " + second);
  }

  @Test
  void aLeaseGetsTheRequestedIdOrARandomOne() {
    grant(5).join();
    grant(0).join();
    assertEquals(TestOperations.grantLease(5, 5_000), logged.get(0));
    assertTrue(
        ((ClientOperation) logged.get(1)).operation().getLeaseGrant().getLeaseId() > 1L << 32);
  }
}
