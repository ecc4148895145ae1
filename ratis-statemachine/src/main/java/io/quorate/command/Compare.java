package io.quorate.command;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A condition of a transaction. For an absent key, the version, revisions and lease ID are 0, and
 * any comparison of the value fails.
 *
 * @param collection the name of a collection if {@code key} is a document ID, or empty if {@code
 *     key} is a plain key. Lease and value comparisons are not allowed for documents.
 * @param number the operand if the target is numeric; 0 or 1 if the target is {@code EXISTS}
 * @param value the operand if the target is {@code VALUE}, or null otherwise
 */
public record Compare(
    String collection,
    Bytes key,
    Target target,
    Relation relation,
    long number,
    @Nullable Bytes value) {
  public enum Target {
    VERSION,
    REVISION,
    CREATE_REVISION,
    LEASE,
    EXISTS,
    VALUE
  }

  public enum Relation {
    EQUAL,
    NOT_EQUAL,
    LESS,
    GREATER
  }

  /** Creates a condition on a key, as opposed to a document. */
  public Compare(Bytes key, Target target, Relation relation, long number, @Nullable Bytes value) {
    this("", key, target, relation, number, value);
  }

  public Compare {
    Limits.checkKey(key);
    if (!collection.isEmpty()) {
      DocumentValidator.checkCollectionName(collection);
      if (target == Target.VALUE || target == Target.LEASE) {
        throw new InvalidCommandException(
            "cannot compare " + target + " of a document; only keys have one");
      }
    }
    if ((target == Target.VALUE) != (value != null)) {
      throw new InvalidCommandException(
          "a comparison of "
              + target
              + (value == null ? " requires a value" : " must not have a value"));
    }
    if (value != null) {
      Limits.checkValue(value);
    }
    if (number < 0) {
      throw new InvalidCommandException(
          "cannot compare with " + number + "; versions and revisions are never negative");
    }
  }

  /** Returns the operand of a comparison whose target is {@code VALUE}. */
  public Bytes requiredValue() {
    return Objects.requireNonNull(value);
  }
}
