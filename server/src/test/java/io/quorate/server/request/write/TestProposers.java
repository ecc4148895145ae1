package io.quorate.server.request.write;

import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.Consensus;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/** Starts proposers on an empty state, with small entries and without early acknowledgments. */
final class TestProposers {
  private TestProposers() {}

  static Proposer start(
      Consensus group, Ticker ticker, IntSupplier version, LongSupplier nanoTime) {
    return start(group, ticker, version, nanoTime, () -> 0);
  }

  static Proposer start(
      Consensus group,
      Ticker ticker,
      IntSupplier version,
      LongSupplier nanoTime,
      LongSupplier appliedTimeMs) {
    return start(group, ticker, version, nanoTime, appliedTimeMs, LargeWriteLimiter.none());
  }

  static Proposer start(
      Consensus group,
      Ticker ticker,
      IntSupplier version,
      LongSupplier nanoTime,
      LongSupplier appliedTimeMs,
      LargeWriteLimiter largeWrites) {
    return new Proposer(
        group,
        new Proposer.Bounds(100, 1 << 20, 10, 1 << 16, 4),
        new EmptyState(version, appliedTimeMs),
        nanoTime,
        (_, _) -> {},
        ticker,
        EarlyAckPolicy.none(),
        ReplicaPacer.none(),
        largeWrites);
  }

  private record EmptyState(IntSupplier version, LongSupplier timeMs) implements Proposer.Source {
    @Override
    public int entryVersion() {
      return version.getAsInt();
    }

    @Override
    public long appliedTimeMs() {
      return timeMs.getAsLong();
    }

    @Override
    public long revisionBase(long term, long wallMs) {
      return 0;
    }
  }
}
