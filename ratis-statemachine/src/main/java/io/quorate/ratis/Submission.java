package io.quorate.ratis;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.TermIndex;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.TransactionContextImpl;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * An entry on its way into the log of this node. It travels through Ratis as the request's message,
 * so that apply finds the decoded entry and the caller who waits for its results; on other nodes,
 * and after a restart, only the bytes exist.
 */
public final class Submission implements Message {
  private final Entry entry;
  private final ByteString content;
  private final BiConsumer<TermIndex, List<AppliedCommand>> whenApplied;
  private volatile @Nullable TransactionContextImpl context;

  /**
   * {@code whenApplied} runs on the apply thread, as soon as the results are certain, and must not
   * block, nor read the state, which does not have them yet.
   */
  public Submission(Entry entry, BiConsumer<TermIndex, List<AppliedCommand>> whenApplied) {
    this.entry = entry;
    this.content = RatisBytes.wrap(EntryCodec.encode(entry));
    this.whenApplied = whenApplied;
  }

  @Override
  public ByteString getContent() {
    return content;
  }

  /**
   * False = it surely is in no log. True = it got an index: it may have been, or may still be,
   * replicated.
   */
  public boolean mayBeInLog() {
    TransactionContextImpl known = context;
    return known != null && known.getLogIndexFuture().isDone();
  }

  /** The place that it was given in the log; null = none yet. */
  public @Nullable TermIndex position() {
    TransactionContextImpl known = context;
    var logged = known == null ? null : known.getLogEntry();
    return logged == null ? null : new TermIndex(logged.getTerm(), logged.getIndex());
  }

  Entry entry() {
    return entry;
  }

  /** Ratis fills the context's index future just before it appends. */
  void started(TransactionContext context) {
    this.context = (TransactionContextImpl) context;
  }

  void applied(TermIndex position, List<AppliedCommand> results) {
    whenApplied.accept(position, results);
  }

  @Override
  public String toString() {
    return entry.commands().size() + " commands, " + content.size() + " bytes";
  }
}
