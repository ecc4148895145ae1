package io.quorate.command;

import java.util.List;
import java.util.stream.Stream;

/** What a client does to keys. */
public sealed interface KvOperation extends Command.Operation {
  /** May stand in a branch of a transaction. */
  sealed interface Step
      permits Put, Delete, DeleteRange, Get, DocumentOperation.Put, DocumentOperation.Delete {
    /** What it is about, and what it writes. */
    int bytes();

    default Precondition precondition() {
      return Precondition.NONE;
    }

    /** That it writes or deletes. */
    default int documentCount() {
      return 0;
    }
  }

  record Put(
      Bytes key, Bytes value, Precondition precondition, long leaseId, boolean returnPrevious)
      implements KvOperation, Step {
    public Put {
      Limits.key(key);
      Limits.value(value);
      if (leaseId < 0) {
        throw new InvalidCommandException("lease ids are positive; found " + leaseId);
      }
    }

    public Put(Bytes key, Bytes value) {
      this(key, value, Precondition.NONE, 0, false);
    }

    /** Returns whether no stored key or lease can make this put fail or appear in its result. */
    public boolean isPlain() {
      return precondition.isNone() && leaseId == 0 && !returnPrevious;
    }

    @Override
    public int bytes() {
      return key.size() + value.size();
    }
  }

  record Delete(Bytes key, Precondition precondition, boolean returnPrevious)
      implements KvOperation, Step {
    public Delete {
      Limits.key(key);
    }

    public Delete(Bytes key) {
      this(key, Precondition.NONE, false);
    }

    @Override
    public int bytes() {
      return key.size();
    }
  }

  /** Deletes the first {@code limit} keys of [start, end); an empty end means to the last key. */
  record DeleteRange(Bytes start, Bytes end, int limit) implements KvOperation, Step {
    public DeleteRange {
      if (limit < 1 || limit > Limits.KEYS_PER_CHUNK) {
        throw new InvalidCommandException(
            "delete-range limit must be 1 to " + Limits.KEYS_PER_CHUNK + "; found " + limit);
      }
      if (start.size() > Limits.KEY_BYTES || end.size() > Limits.KEY_BYTES) {
        throw new TooLargeException("a range bound is over " + Limits.KEY_BYTES + " bytes");
      }
      if (!end.isEmpty() && start.compareTo(end) >= 0) {
        throw new InvalidCommandException(
            "the range is empty: start " + start + " is not before end " + end);
      }
    }

    @Override
    public int bytes() {
      return start.size() + end.size();
    }
  }

  /** A read inside a transaction; it never stands alone in the log. */
  record Get(Bytes key) implements Step {
    public Get {
      Limits.key(key);
    }

    @Override
    public int bytes() {
      return key.size();
    }
  }

  /**
   * If all compares hold, {@code then}, else {@code otherwise}; atomic. Steps see the effects of
   * earlier steps.
   */
  record Transaction(List<Compare> compares, List<Step> then, List<Step> otherwise)
      implements KvOperation {
    public Transaction {
      compares = List.copyOf(compares);
      then = List.copyOf(then);
      otherwise = List.copyOf(otherwise);
      int operations = compares.size() + then.size() + otherwise.size();
      if (operations == 0) {
        throw new InvalidCommandException("a transaction needs at least one compare or operation");
      }
      if (operations > Limits.TRANSACTION_OPERATIONS) {
        throw new TooLargeException(
            "transaction of "
                + operations
                + " compares and operations; at most "
                + Limits.TRANSACTION_OPERATIONS
                + " are allowed");
      }
      long bytes = 0;
      for (Compare compare : compares) {
        Bytes value = compare.value();
        bytes += compare.key().size() + (value == null ? 0 : value.size());
      }
      bytes += bytes(then) + bytes(otherwise);
      if (bytes > Limits.TRANSACTION_BYTES) {
        throw new TooLargeException(
            "transaction of "
                + bytes
                + " bytes; at most "
                + Limits.TRANSACTION_BYTES
                + " are allowed");
      }
    }

    private static long bytes(List<Step> steps) {
      long bytes = 0;
      int documents = 0;
      for (Step step : steps) {
        if (!step.precondition().isNone()) {
          throw new InvalidCommandException("inside a transaction use compares, not preconditions");
        }
        bytes += step.bytes();
        documents += step.documentCount();
      }
      if (documents > Limits.DOCUMENTS) {
        throw new TooLargeException(
            "a transaction writes or deletes at most %d documents; found %d"
                .formatted(Limits.DOCUMENTS, documents));
      }
      return bytes;
    }

    @Override
    public int since() {
      int since =
          compares.stream().anyMatch(compare -> !compare.collection().isEmpty())
              ? Entry.DOCUMENTS
              : 1;
      return Stream.of(then, otherwise)
          .flatMap(List::stream)
          .mapToInt(step -> step instanceof DocumentOperation operation ? operation.since() : 1)
          .reduce(since, Math::max);
    }
  }
}
