package io.quorate.command;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client operation on keys. */
public sealed interface KvOperation extends Command.Operation {
  /** An operation that may appear in a branch of a transaction. */
  sealed interface Step
      permits Put,
          Delete,
          DeleteRange,
          Get,
          DocumentOperation.Put,
          DocumentOperation.Delete,
          DocumentOperation.Update {
    /**
     * Returns the size in bytes of the keys, IDs and data in this step, which counts toward the
     * transaction size limit.
     */
    int bytes();

    default Precondition precondition() {
      return Precondition.NONE;
    }

    /** Returns the number of documents that this step writes or deletes. */
    default int documentCount() {
      return 0;
    }
  }

  /**
   * Stores a value.
   *
   * @param ttlMs the time after which the key expires, or 0 if it has no time to live
   */
  record Put(
      Bytes key,
      Bytes value,
      Precondition precondition,
      long leaseId,
      boolean returnPrevious,
      long ttlMs)
      implements KvOperation, Step {
    public Put {
      Limits.checkKey(key);
      Limits.checkValue(value);
      if (leaseId < 0) {
        throw new InvalidCommandException("lease ID must be positive; found " + leaseId);
      }
      if (ttlMs != 0) {
        checkTtl(ttlMs);
        if (leaseId != 0) {
          throw new InvalidCommandException(
              "a key can have a time to live or a lease, but not both");
        }
      }
    }

    public Put(
        Bytes key, Bytes value, Precondition precondition, long leaseId, boolean returnPrevious) {
      this(key, value, precondition, leaseId, returnPrevious, 0);
    }

    public Put(Bytes key, Bytes value) {
      this(key, value, Precondition.NONE, 0, false);
    }

    static long checkTtl(long ttlMs) {
      if (ttlMs < 1 || ttlMs > Limits.KEY_TTL_MAX_MS) {
        throw new InvalidCommandException(
            "time to live must be 1 ms to 10 years; found %s ms"
                .formatted(Long.toUnsignedString(ttlMs)));
      }
      return ttlMs;
    }

    /**
     * Returns whether this is a simple put: it has no precondition, has no lease, and does not
     * return the previous value. Such a put succeeds regardless of the stored keys and leases.
     */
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
      Limits.checkKey(key);
    }

    public Delete(Bytes key) {
      this(key, Precondition.NONE, false);
    }

    @Override
    public int bytes() {
      return key.size();
    }
  }

  /**
   * Deletes the first {@code limit} keys in [start, end). An empty {@code end} means no upper
   * bound.
   */
  record DeleteRange(Bytes start, Bytes end, int limit) implements KvOperation, Step {
    public DeleteRange {
      if (limit < 1 || limit > Limits.KEYS_PER_CHUNK) {
        throw new InvalidCommandException(
            "delete-range limit must be 1 to " + Limits.KEYS_PER_CHUNK + "; found " + limit);
      }
      if (start.size() > Limits.KEY_BYTES || end.size() > Limits.KEY_BYTES) {
        throw new TooLargeException(
            "range start or end is longer than " + Limits.KEY_BYTES + " bytes");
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

  /** Reads a key inside a transaction. A get never appears in the log as a command of its own. */
  record Get(Bytes key) implements Step {
    public Get {
      Limits.checkKey(key);
    }

    @Override
    public int bytes() {
      return key.size();
    }
  }

  /**
   * Atomically runs the {@code then} steps if all compares succeed, and the {@code otherwise} steps
   * if any fails. Each step sees the effects of earlier steps.
   *
   * @param replay the rolled-back requests that the transaction restores, or null
   */
  record Transaction(
      List<Compare> compares, List<Step> then, List<Step> otherwise, @Nullable Replay replay)
      implements KvOperation {
    public Transaction(List<Compare> compares, List<Step> then, List<Step> otherwise) {
      this(compares, then, otherwise, null);
    }

    public Transaction {
      compares = List.copyOf(compares);
      then = List.copyOf(then);
      otherwise = List.copyOf(otherwise);
      int operations = compares.size() + then.size() + otherwise.size();
      if (operations == 0 && replay == null) {
        throw new InvalidCommandException("a transaction needs at least one compare or operation");
      }
      if (operations > Limits.TRANSACTION_OPERATIONS) {
        throw new TooLargeException(
            "transaction has "
                + operations
                + " compares and operations, but at most "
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
            "transaction has "
                + bytes
                + " bytes, but at most "
                + Limits.TRANSACTION_BYTES
                + " are allowed");
      }
    }

    private static long bytes(List<Step> steps) {
      long bytes = 0;
      int documents = 0;
      for (Step step : steps) {
        if (!step.precondition().isNone()) {
          throw new InvalidCommandException(
              "operations in a transaction cannot have preconditions; use compares instead");
        }
        bytes += step.bytes();
        documents += step.documentCount();
      }
      if (documents > Limits.DOCUMENTS) {
        throw new TooLargeException(
            "a transaction may write or delete at most %d documents; found %d"
                .formatted(Limits.DOCUMENTS, documents));
      }
      return bytes;
    }
  }
}
