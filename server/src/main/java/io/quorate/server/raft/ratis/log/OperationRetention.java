package io.quorate.server.raft.ratis.log;

import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * Up to where the log has more operations than it is to keep. An entry takes many operations and
 * does not say how many came before it, so the count is marked now and then: it begins anew with
 * each start of the node. For one thread.
 */
public final class OperationRetention {
  private static final int MARKS = 64;

  private record Mark(long index, long operations) {}

  private final long kept;
  private final LongSupplier index;
  private final LongSupplier operations;
  private final ArrayDeque<Mark> marks = new ArrayDeque<>();
  private long surplus = LogRetention.NOTHING;

  /**
   * @param kept operations
   * @param index of the last applied entry
   * @param operations applied so far, with all before them
   */
  public OperationRetention(long kept, LongSupplier index, LongSupplier operations) {
    this.kept = kept;
    this.index = index;
    this.operations = operations;
  }

  /** The last entry after which more operations than are kept have come; -1 = not known. */
  public long upTo() {
    long last = index.getAsLong(); // first: what is applied meanwhile keeps more, not less
    long count = operations.getAsLong();
    while (!marks.isEmpty() && count - marks.getFirst().operations >= kept) {
      surplus = marks.removeFirst().index;
    }
    if (marks.isEmpty() || count - marks.getLast().operations >= kept / MARKS) {
      marks.addLast(new Mark(last, count));
    }
    return surplus;
  }
}
