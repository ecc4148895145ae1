package io.quorate.server.shipping;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.engine.DigestRoot;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.proto.internal.v1.TailEnd;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.RetainedLog;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads this node's applied log entries in batches, starting after a receiver's position.
 *
 * <p>The cursor takes the current digest first, and then reads the entries up to that digest's
 * index. The last batch of each such round therefore lets the receiver verify its whole state. Not
 * thread-safe.
 */
public final class LogCursor {
  private final LocalState state;
  private final RetainedLog log;
  private final long generation;

  private TermIndex position;
  private boolean onHistory;
  private @Nullable DigestRoot target;

  /** Creates a cursor whose first entry is the one after {@code position}. */
  public LogCursor(LocalState state, RetainedLog log, TermIndex position) {
    this.state = state;
    this.log = log;
    this.generation = state.generation();
    this.position = position;
  }

  /** Returns the position of the last entry that was read, or the starting position. */
  public TermIndex position() {
    return position;
  }

  /**
   * Reads the next entries. The batch has a digest and no entries if the cursor is up to date.
   *
   * @param maxBytes the size at which the batch ends; its last entry may exceed it
   * @return empty if this node has not reached the starting position yet, and so cannot tell
   *     whether that position is part of its history
   * @throws ShippingException PURGED if the next entry is gone; DIVERGED if the cluster has
   *     discarded the starting position; UNAVAILABLE if this node's state was closed or replaced
   */
  public Optional<LogBatch> next(int maxBytes) throws ShippingException, IOException {
    if (!onHistory && !checkHistory()) {
      return Optional.empty();
    }
    DigestRoot end = target != null ? target : currentDigest();
    var batch =
        LogBatch.newBuilder().setPreviousTerm(position.term()).setPreviousIndex(position.index());
    TermIndex last = position;
    for (long bytes = 0; last.index() < end.applied().index() && bytes < maxBytes; ) {
      ShippedEntry entry = read(last.index() + 1);
      batch.addEntries(entry);
      bytes += entry.getSerializedSize();
      last = new TermIndex(entry.getTerm(), last.index() + 1);
    }
    // The log may have been truncated during the reads, but only together with the state.
    requireSameState();
    position = last;
    boolean complete = last.index() == end.applied().index();
    target = complete ? null : end;
    return Optional.of(batch.setDigest(complete ? end.root() : "").build());
  }

  /** Returns whether the entry at a position is this cursor's current entry, or precedes it. */
  boolean hasRead(TermIndex entry) throws ShippingException {
    if (!onHistory || entry.index() > position.index() || entry.term() > position.term()) {
      return false;
    }
    try (StateView view = state.view()) {
      requireSameState();
      return view.onHistory(TermHistory.epochOf(entry.term()), entry.term(), entry.index());
    } catch (RequestException e) {
      throw new ShippingException(TailEnd.Reason.UNAVAILABLE, e.error().getMessage());
    }
  }

  private ShippedEntry read(long index) throws ShippingException, IOException {
    Optional<ShippedEntry> entry = log.entry(index);
    if (entry.isEmpty()) {
      requireSameState();
      throw new ShippingException(
          TailEnd.Reason.PURGED, "log entry " + index + " has already been purged");
    }
    return entry.get();
  }

  /**
   * Returns whether the starting position is known to be part of this node's history. Only a node
   * in a later term can show that it is not: one in an earlier term may itself be out of date.
   */
  private boolean checkHistory() throws ShippingException {
    requireSameState();
    try (StateView view = state.view()) {
      TermIndex applied = view.applied();
      long term = position.term();
      if (applied.term() > term
          && !view.onHistory(TermHistory.epochOf(term), term, position.index())) {
        throw new ShippingException(
            TailEnd.newBuilder()
                .setReason(TailEnd.Reason.DIVERGED)
                .setMessage("the cluster has discarded the entry at " + position)
                .setCommonIndex(view.lastIndexUpTo(position))
                .build());
      }
      onHistory = applied.term() >= term && applied.index() >= position.index();
      return onHistory;
    } catch (RequestException e) {
      throw new ShippingException(TailEnd.Reason.UNAVAILABLE, e.error().getMessage());
    }
  }

  private DigestRoot currentDigest() throws ShippingException {
    Optional<DigestRoot> digest = state.query(Engine::digest);
    requireSameState();
    return digest.orElseThrow(LogCursor::replaced);
  }

  private void requireSameState() throws ShippingException {
    String halted = state.haltReason();
    if (halted != null) {
      throw new ShippingException(TailEnd.Reason.UNAVAILABLE, halted);
    }
    if (state.generation() != generation) {
      throw replaced();
    }
  }

  private static ShippingException replaced() {
    return new ShippingException(
        TailEnd.Reason.UNAVAILABLE, "the node's state was closed or replaced");
  }
}
