package io.quorate.ratis;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.TermIndex;
import java.util.List;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.TransactionContextImpl;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A log entry that this node has submitted to Ratis. It is passed through Ratis as the request
 * message, so the apply thread can reuse the decoded entry and notify the waiting caller. On other
 * nodes, and after a restart, only the encoded bytes are available.
 */
public final class EntrySubmission implements Message {
  /** Receives the results of an entry. */
  public interface ApplyListener {
    /**
     * Reports the result of each command, in order.
     *
     * @param startNanos the {@link System#nanoTime} at which the engine started to apply the entry
     */
    void applied(TermIndex position, List<AppliedCommand> results, long startNanos);
  }

  private final Entry entry;
  private final ByteString content;
  private final ApplyListener whenApplied;
  private volatile @Nullable TransactionContextImpl context;

  /**
   * Creates a submission. {@code whenApplied} runs on the apply thread as soon as the results are
   * final. It must not block, and must not read the state machine's data, which does not reflect
   * the entry yet.
   *
   * @throws io.quorate.command.TooLargeException if the entry does not fit in the log
   */
  public EntrySubmission(Entry entry, ApplyListener whenApplied) {
    this.entry = entry;
    this.content = RatisBytes.wrap(EntryCodec.encode(entry));
    this.whenApplied = whenApplied;
  }

  @Override
  public ByteString getContent() {
    return content;
  }

  /**
   * Returns whether the entry was assigned a log index, in which case it may have been replicated
   * or may still be. If false, the entry is definitely not in any log.
   */
  public boolean mayBeInLog() {
    TransactionContextImpl current = context;
    return current != null && current.getLogIndexFuture().isDone();
  }

  /** Returns the log position assigned to the entry, or null if it has none yet. */
  public @Nullable TermIndex position() {
    TransactionContextImpl current = context;
    var logged = current == null ? null : current.getLogEntry();
    return logged == null ? null : new TermIndex(logged.getTerm(), logged.getIndex());
  }

  Entry entry() {
    return entry;
  }

  /**
   * Saves the Ratis transaction context, so that the entry's log index can be looked up later.
   * Ratis sets that index just before appending the entry to the Raft log.
   */
  void started(TransactionContext context) {
    this.context = (TransactionContextImpl) context;
  }

  void applied(TermIndex position, List<AppliedCommand> results, long startNanos) {
    whenApplied.applied(position, results, startNanos);
  }

  @Override
  public String toString() {
    return entry.commands().size() + " commands, " + content.size() + " bytes";
  }
}
