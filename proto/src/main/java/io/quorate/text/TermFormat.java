package io.quorate.text;

/**
 * Formats Raft terms for tables, messages and logs. Thread-safe.
 *
 * <p>A raw term packs three numbers: {@code (epoch - 1) * PER_EPOCH + range * PER_RANGE + term}.
 * The range is a hash of the epoch's ID, so that two epochs with the same number are unlikely to
 * share a term. The first epoch has no range. JSON, metrics and the protocol use the raw term.
 */
public final class TermFormat {
  /**
   * The number of Raft terms reserved for each epoch (the tenure of a primary), so that different
   * epochs never use the same term.
   */
  public static final long PER_EPOCH = 1_000_000_000_000L;

  /**
   * The size of the block of Raft terms that an epoch (the tenure of a primary) actually uses, out
   * of the {@link #PER_EPOCH} reserved for its number. The first epoch is not limited to a block.
   */
  public static final long PER_RANGE = 1_000_000;

  private TermFormat() {}

  /**
   * Formats a Raft term for display: {@code "term 3"} in the first epoch (the tenure of a primary),
   * and {@code "epoch 2, term 1"} in later ones.
   */
  public static String format(long rawTerm) {
    return rawTerm < PER_EPOCH
        ? "term " + rawTerm
        : "epoch " + (1 + rawTerm / PER_EPOCH) + ", term " + rawTerm % PER_RANGE;
  }

  /**
   * Formats a Raft term for a table column headed TERM. Terms of the first epoch are shown as a
   * plain number.
   */
  public static String formatCell(long rawTerm) {
    return rawTerm < PER_EPOCH ? Long.toString(rawTerm) : format(rawTerm);
  }
}
