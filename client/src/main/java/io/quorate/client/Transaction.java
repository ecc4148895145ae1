package io.quorate.client;

import java.util.List;
import java.util.stream.Stream;

/**
 * Specifies an atomic if-then-else. If all comparisons hold, the first list of operations is
 * applied; otherwise, the second list is. Execute it with {@link Kv#transaction}. Immutable.
 *
 * <pre>{@code
 * Transaction.when(Compare.version("stock").equalTo(3))
 *     .then(Op.put("stock", "9"), Op.put("order/17", "1"))
 *     .otherwise(Op.get("stock"))
 * }</pre>
 *
 * <p>A transaction may have at most 512 comparisons and operations in all branches, including
 * nested ones, with at most 2 MiB of keys and values.
 *
 * @param compares the comparisons
 * @param then the operations to apply if all comparisons hold
 * @param otherwise the operations to apply if any comparison fails
 */
public record Transaction(List<Compare> compares, List<Op> then, List<Op> otherwise) {
  /** Creates a transaction, copying the lists. */
  public Transaction {
    compares = List.copyOf(compares);
    then = List.copyOf(then);
    otherwise = List.copyOf(otherwise);
  }

  /**
   * Starts a transaction with the given comparisons and no operations.
   *
   * @param compares the comparisons; without any, the transaction always succeeds
   */
  public static Transaction when(Compare... compares) {
    return new Transaction(List.of(compares), List.of(), List.of());
  }

  /**
   * Returns a copy with more operations to apply if all comparisons hold.
   *
   * @param operations the operations to append, in order
   */
  public Transaction then(Op... operations) {
    return new Transaction(compares, concat(then, operations), otherwise);
  }

  /**
   * Returns a copy with more operations to apply if any comparison fails.
   *
   * @param operations the operations to append, in order
   */
  public Transaction otherwise(Op... operations) {
    return new Transaction(compares, then, concat(otherwise, operations));
  }

  /** Returns the number of levels, which is 1 without nested transactions. */
  int depth() {
    return Stream.concat(then.stream(), otherwise.stream())
        .mapToInt(op -> op instanceof Op.Nested nested ? nested.transaction().depth() + 1 : 1)
        .max()
        .orElse(1);
  }

  private static List<Op> concat(List<Op> existing, Op... added) {
    return Stream.concat(existing.stream(), Stream.of(added)).toList();
  }
}
