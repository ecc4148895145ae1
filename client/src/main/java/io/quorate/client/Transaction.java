package io.quorate.client;

import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.v1.Operation;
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
 * <p>A transaction may have at most 16,384 comparisons and operations in all branches, including
 * nested ones, with at most 3.5 MiB of keys and values.
 */
public final class Transaction extends WrappedValue {

  private Transaction(io.quorate.proto.v1.Transaction.Builder message) {
    super(message.build());
  }

  io.quorate.proto.v1.Transaction message() {
    return (io.quorate.proto.v1.Transaction) content;
  }

  /**
   * Starts a transaction with the given comparisons and no operations.
   *
   * @param compares the comparisons; without any, the transaction always succeeds
   */
  public static Transaction when(Compare... compares) {
    var message = io.quorate.proto.v1.Transaction.newBuilder();
    Stream.of(compares).map(Compare::message).forEach(message::addCompares);
    return new Transaction(message);
  }

  /**
   * Returns a copy with more operations to apply if all comparisons hold.
   *
   * @param operations the operations to append, in order
   */
  public Transaction then(Op... operations) {
    return new Transaction(message().toBuilder().addAllThen(messages(operations)));
  }

  /**
   * Returns a copy with more operations to apply if any comparison fails.
   *
   * @param operations the operations to append, in order
   */
  public Transaction otherwise(Op... operations) {
    return new Transaction(message().toBuilder().addAllOtherwise(messages(operations)));
  }

  private static List<Operation> messages(Op... operations) {
    return Stream.of(operations).map(Op::message).toList();
  }
}
