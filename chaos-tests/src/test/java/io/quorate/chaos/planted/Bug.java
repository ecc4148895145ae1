package io.quorate.chaos.planted;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import java.util.concurrent.CompletableFuture;

/** The bugs that can be injected into an {@link InjectedBugServer}. */
public enum Bug {
  /**
   * Every read is served from the node's local data, without the LeaderReadIndex step that makes
   * reads linearizable.
   */
  READS_WITHOUT_BARRIER,
  /**
   * The leader serves reads under a leader lease, but the lease timer stops while the process is
   * paused. A resumed leader therefore serves stale reads.
   */
  SLEEPING_LEASE,
  /** A put is acknowledged on arrival, before it is replicated. */
  EARLY_ACKNOWLEDGEMENT,
  /** Writes are not deduplicated, so every retry is applied again. */
  FORGOTTEN_SESSIONS,
  /** Each page of a scan reads the current state instead of the scan's snapshot. */
  UNPINNED_PAGES,
  /** A multi-key read returns values from different snapshots. */
  TORN_READS,
  /**
   * A read ignores the client's consistency token, so a lagging node can return older data than the
   * client has already seen.
   */
  IGNORED_TOKENS,
  /** A bounded-staleness read is served from local state and reports a staleness of zero. */
  CLAIMED_FRESHNESS,
  /** A transaction is applied without evaluating its comparisons. */
  DROPPED_COMPARES,
  /** A put is applied without evaluating its precondition. */
  DROPPED_PRECONDITIONS,
  /** The server throws an unexpected exception during startup. */
  FAILED_START;

  KvApi inject(KvApi delegate) {
    return switch (this) {
      case READS_WITHOUT_BARRIER ->
          delegate.withReads(new ReadBugInjector(delegate.reads(), ReadBugInjector::weakened));
      case SLEEPING_LEASE -> delegate.withReads(new SleepingLease(delegate.reads()));
      case EARLY_ACKNOWLEDGEMENT ->
          delegate.withWrites(new EarlyAcknowledgement(delegate.writes()));
      case FORGOTTEN_SESSIONS -> delegate.withWrites(new ForgottenSessions(delegate.writes()));
      case UNPINNED_PAGES ->
          delegate.withReads(new ReadBugInjector(delegate.reads(), ReadBugInjector::unpinned));
      case TORN_READS -> delegate.withReads(new TornReads(delegate.reads()));
      case IGNORED_TOKENS ->
          delegate.withReads(new ReadBugInjector(delegate.reads(), ReadBugInjector::withoutToken));
      case CLAIMED_FRESHNESS -> delegate.withReads(new ClaimedFreshness(delegate.reads()));
      case DROPPED_COMPARES ->
          delegate.withWrites(
              new WriteBugInjector(delegate.writes(), WriteBugInjector::withoutCompares));
      case DROPPED_PRECONDITIONS ->
          delegate.withWrites(
              new WriteBugInjector(delegate.writes(), WriteBugInjector::withoutPrecondition));
      case FAILED_START -> throw new IllegalStateException("planted");
    };
  }

  /** Serves bounded-staleness reads from local state and falsely reports a staleness of zero. */
  private record ClaimedFreshness(ReadApi delegate) implements ReadApi {
    @Override
    public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
      return request.getOptions().getConsistency() == Consistency.BOUNDED
          ? delegate
              .read(ReadBugInjector.weakened(request), context)
              .thenApply(ClaimedFreshness::fresh)
          : delegate.read(request, context);
    }

    private static ReadReply fresh(ReadReply reply) {
      var header = reply.getHeader().toBuilder().setStalenessMs(0);
      return reply.toBuilder().setHeader(header).build();
    }
  }
}
