package io.quorate.server.ratis;

import io.quorate.command.Entry;
import io.quorate.command.TooLargeException;
import io.quorate.proto.v1.Outcome;
import io.quorate.ratis.EntrySubmission;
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
import org.jspecify.annotations.Nullable;

/**
 * Submits log entries to Ratis and tracks the ones that have not completed yet, so that their
 * callers can be sent an error. Ratis never completes their futures after a log failure.
 * Thread-safe.
 */
final class PendingEntries {
  // The client ID is new on every start. With a reused ID, requests would hit Ratis' retry cache
  // and be acknowledged without being appended.
  private final ClientId client = ClientId.randomId();
  private final RaftExceptionTranslator failures;
  private final Map<Long, CompletableFuture<CommittedEntry>> inFlight = new ConcurrentHashMap<>();
  private final AtomicLong nextId = new AtomicLong();
  private final AtomicLong unknownCount = new AtomicLong();

  PendingEntries(RaftExceptionTranslator failures) {
    this.failures = failures;
  }

  CompletableFuture<CommittedEntry> add() {
    CompletableFuture<CommittedEntry> entry = new CompletableFuture<>();
    long id = nextId.incrementAndGet();
    inFlight.put(id, entry);
    NodeThreads.whenDone(
        entry,
        (done, failure) -> {
          inFlight.remove(id);
          if (failure instanceof RequestException e && e.error().getOutcome() == Outcome.UNKNOWN) {
            unknownCount.incrementAndGet();
          }
        });
    return entry;
  }

  /**
   * Submits an entry directly to the Ratis division (the local Raft member). Bypassing the Ratis
   * server's executor saves one thread handoff per entry.
   *
   * @param result a future returned by {@link #add}
   * @return the submission, or null if the entry is too large and {@code result} has failed
   */
  @Nullable EntrySubmission submit(
      RaftServer.Division division, Entry entry, CompletableFuture<CommittedEntry> result) {
    EntrySubmission submission;
    try {
      submission =
          new EntrySubmission(
              entry,
              (position, applied, startNanos) ->
                  result.complete(new CommittedEntry(position, applied, startNanos)));
    } catch (TooLargeException e) {
      // A write of this size has an entry of its own, so no other write fails with it.
      result.completeExceptionally(RequestException.tooLarge(String.valueOf(e.getMessage())));
      return null;
    }
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(division.getMemberId().getPeerId())
            .setGroupId(division.getMemberId().getGroupId())
            .setCallId(nextId.incrementAndGet())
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

  /**
   * Returns how many proposed entries have failed with an unknown outcome, meaning that they may
   * still commit, since the last call to {@link #resetUnknownCount}.
   */
  long unknownCount() {
    return unknownCount.get();
  }

  void resetUnknownCount() {
    unknownCount.set(0);
  }

  /**
   * Fails all proposed log entries that have not completed. Their outcome is reported as UNKNOWN,
   * because they may still commit.
   */
  void failAll(String reason) {
    for (CompletableFuture<CommittedEntry> entry : inFlight.values()) {
      entry.completeExceptionally(
          RequestException.leadershipLost("the write was submitted, but " + reason));
    }
  }
}
