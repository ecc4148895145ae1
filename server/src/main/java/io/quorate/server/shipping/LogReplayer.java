package io.quorate.server.shipping;

import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.TermIndex;
import io.quorate.engine.DigestRoot;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.proto.internal.v1.TailEnd;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Applies shipped log entries to a copy of the state, and verifies the result. */
public final class LogReplayer {
  private LogReplayer() {}

  /** Returns the position of the entry that precedes a batch. */
  public static TermIndex previous(LogBatch batch) {
    return new TermIndex(batch.getPreviousTerm(), batch.getPreviousIndex());
  }

  /** Returns the position of a batch's last entry, or {@link #previous} if it has no entries. */
  public static TermIndex last(LogBatch batch) {
    return positionAt(batch, batch.getPreviousIndex() + batch.getEntriesCount());
  }

  /** Returns the position of an index from {@link #previous} to {@link #last}. */
  public static TermIndex positionAt(LogBatch batch, long index) {
    int offset = Math.toIntExact(index - batch.getPreviousIndex());
    return offset == 0
        ? previous(batch)
        : new TermIndex(batch.getEntries(offset - 1).getTerm(), index);
  }

  /** Decodes an entry. Returns empty for Raft's own entries, which have no commands. */
  public static Optional<Entry> decode(ShippedEntry entry) {
    return entry.getData().isEmpty()
        ? Optional.empty()
        : Optional.of(EntryCodec.decode(entry.getData().toByteArray()));
  }

  /**
   * Applies the entries of a batch that the engine does not have yet, up to {@code lastIndex}. If
   * the engine then is at the end of a batch that has a digest, compares the digests. Must be
   * called on the engine's apply thread.
   *
   * @param onApplied receives the position after each entry
   * @throws ShippingException DIVERGED if the batch does not continue the engine's history, or if
   *     the digests differ
   * @throws io.quorate.command.UnknownEntryVersionException if an entry needs a newer release; the
   *     earlier entries have been applied
   */
  public static void apply(
      Engine engine, LogBatch batch, long lastIndex, Consumer<TermIndex> onApplied)
      throws ShippingException {
    replay(
        engine,
        batch,
        lastIndex,
        (position, shipped) -> {
          Optional<Entry> entry = decode(shipped);
          if (entry.isPresent()) {
            var _ = engine.apply(position.term(), position.index(), entry.get());
          } else {
            engine.advance(position.term(), position.index());
          }
          onApplied.accept(position);
        });
  }

  /**
   * Like {@link #apply}, but leaves it to the caller to decode each entry and apply it to the
   * engine.
   */
  public static void replay(
      Engine engine, LogBatch batch, long lastIndex, BiConsumer<TermIndex, ShippedEntry> applier)
      throws ShippingException {
    TermIndex start = engine.applied();
    TermIndex end = last(batch);
    if (start.index() < batch.getPreviousIndex()
        || start.index() > end.index()
        || !positionAt(batch, start.index()).equals(start)) {
      throw new ShippingException(
          TailEnd.Reason.DIVERGED,
          "the entries from %s to %s do not continue the state at %s"
              .formatted(previous(batch), end, start));
    }
    for (long index = start.index() + 1; index <= Math.min(lastIndex, end.index()); index++) {
      ShippedEntry shipped =
          batch.getEntries(Math.toIntExact(index - batch.getPreviousIndex() - 1));
      applier.accept(new TermIndex(shipped.getTerm(), index), shipped);
    }
    DigestRoot digest = engine.digest();
    if (digest.applied().equals(end)
        && !batch.getDigest().isEmpty()
        && !batch.getDigest().equals(digest.root())) {
      throw new ShippingException(
          TailEnd.Reason.DIVERGED,
          "the state has digest %s at %s, but the source of the log had %s"
              .formatted(digest.root(), end, batch.getDigest()));
    }
  }
}
