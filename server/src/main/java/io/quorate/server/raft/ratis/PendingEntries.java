package io.quorate.server.raft.ratis;

import io.quorate.command.Entry;
import io.quorate.proto.v1.Outcome;
import io.quorate.ratis.Submission;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.CommittedEntry;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.server.RaftServer;

/**
 * Entries that are handed to Ratis, and those of them that are not decided: it never completes the
 * futures of a log that failed. Any thread.
 */
final class PendingEntries {
  // A reused client id would meet Ratis' retry cache and be acknowledged without being appended:
  // new with every start.
  private final ClientId client = ClientId.randomId();
  private final RaftFailures failures;
  private final Map<Long, CompletableFuture<CommittedEntry>> open = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final AtomicLong unknown = new AtomicLong();

  PendingEntries(RaftFailures failures) {
    this.failures = failures;
  }

  CompletableFuture<CommittedEntry> add() {
    CompletableFuture<CommittedEntry> entry = new CompletableFuture<>();
    long number = numbers.incrementAndGet();
    open.put(number, entry);
    NodeThreads.whenDone(
        entry,
        (done, failure) -> {
          open.remove(number);
          if (failure instanceof RequestException e && e.error().getOutcome() == Outcome.UNKNOWN) {
            unknown.incrementAndGet();
          }
        });
    return entry;
  }

  /**
   * Hands an entry to the division, past the server's executor: one hand-over less for each.
   *
   * @param result from {@link #add}
   */
  Submission submit(
      RaftServer.Division division, Entry entry, CompletableFuture<CommittedEntry> result) {
    Submission submission =
        new Submission(
            entry, (position, applied) -> result.complete(new CommittedEntry(position, applied)));
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(division.getMemberId().getPeerId())
            .setGroupId(division.getMemberId().getGroupId())
            .setCallId(numbers.incrementAndGet())
            .setMessage(submission)
            .setType(RaftClientRequest.writeRequestType())
            .build();
    try {
      NodeThreads.whenDone(
          ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request),
          (reply, failure) -> {
            Throwable cause = failure != null ? failure : reply.getException();
            if (cause != null) {
              result.completeExceptionally(failures.of(cause, submission));
            }
          });
    } catch (IOException | RuntimeException e) {
      result.completeExceptionally(failures.of(e, submission));
    }
    return submission;
  }

  /** How many were answered as of unknown outcome since {@link #forgetUnknown}. */
  long unknown() {
    return unknown.get();
  }

  void forgetUnknown() {
    unknown.set(0);
  }

  /** Their fate is not known here. */
  void fail(String why) {
    for (CompletableFuture<CommittedEntry> entry : open.values()) {
      entry.completeExceptionally(RequestException.leadershipLost("submitted, and " + why));
    }
  }
}
