package io.quorate.history;

/**
 * The values of the {@code f} field, which names the kind of a recorded operation. They are strings
 * rather than an enum because applications may record their own kinds, which the checkers ignore.
 */
public final class OperationKind {
  /** Reads a register. A null value means that the key is absent. */
  public static final String READ = "read";

  /** Writes a value to a single key, which the checkers model as a register. */
  public static final String WRITE = "write";

  /** Compares and sets a register. The value is {@code [from, to]}. */
  public static final String CAS = "cas";

  /** Deletes a single key, which the checkers model as a register. */
  public static final String DELETE = "delete";

  /**
   * Deletes each key in {@code [start, end)}, not necessarily atomically. The value holds the two
   * bounds.
   */
  public static final String DELETE_RANGE = "delete_range";

  /**
   * Runs a list-append transaction in Elle's format: {@code [["append", key, value], ["r", key,
   * null or list], …]}.
   */
  public static final String TXN = "txn";

  /**
   * Adds the value, which may be negative, to a counter. A {@code read} returns the counter's
   * total.
   */
  public static final String ADD = "add";

  /** Reads the balances of all accounts from one snapshot, as a JSON object. */
  public static final String BALANCES = "balances";

  /** Acquires the lock that the key names. */
  public static final String ACQUIRE = "acquire";

  /** Releases the lock that the key names. */
  public static final String RELEASE = "release";

  /** Reads one page of a scan. The result is the list of the page's keys, in order. */
  public static final String SCAN = "scan";

  /**
   * Changes several keys atomically. The value is a list of {@code [key, value]}, in which a null
   * value is a delete. The {@code index} of the completion is the revision.
   */
  public static final String COMMIT = "commit";

  /**
   * Receives a batch from a watch on the prefix that the key names. The result is a list of {@code
   * [revision, key, value, last in transaction]}. The optional {@code index} is the revision of a
   * progress mark that follows the events.
   */
  public static final String WATCH = "watch";

  /**
   * Marks a key whose history is incomplete because the recorder could not keep up, so the key
   * cannot be checked. A null key marks all keys.
   */
  public static final String DROPPED = "dropped";

  private OperationKind() {}
}
