package io.quorate.command;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One condition of a transaction. An absent key has version, create index, modify index and lease
 * 0; a comparison of its value fails.
 *
 * @param collection empty = of a key; else {@code key} is the id of a document in it, which has
 *     neither lease nor value
 * @param number what to compare a numeric target (or EXISTS, as 0 or 1) with
 * @param value what to compare VALUE with; null for every other target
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
    CREATE_INDEX,
    MODIFY_INDEX,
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

  /** Of a key. */
  public Compare(Bytes key, Target target, Relation relation, long number, @Nullable Bytes value) {
    this("", key, target, relation, number, value);
  }

  public Compare {
    Limits.key(key);
    if (!collection.isEmpty()) {
      DocumentValidator.collectionName(collection);
      if (target == Target.VALUE || target == Target.LEASE) {
        throw new InvalidCommandException("a document has no " + target + " to compare");
      }
    }
    if ((target == Target.VALUE) != (value != null)) {
      throw new InvalidCommandException(
          "a comparison of " + target + (value == null ? " needs a value" : " takes no value"));
    }
    if (value != null) {
      Limits.value(value);
    }
    if (number < 0) {
      throw new InvalidCommandException(
          "a comparison with " + number + ": versions and indexes are not negative");
    }
  }

  /** The value of a comparison with target VALUE. */
  public Bytes requiredValue() {
    return Objects.requireNonNull(value);
  }
}
