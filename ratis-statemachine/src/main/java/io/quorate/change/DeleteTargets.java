package io.quorate.change;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.DocumentOperation;
import io.quorate.command.KvOperation;
import io.quorate.command.Result;
import io.quorate.proto.v1.WriteTarget;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Determines the keys and documents that an operation tried to delete, whether or not they existed.
 * Writes that a failover rolled back can be replayed later. The change log records these delete
 * attempts so that such a replay does not restore a key that a client has deleted in the meantime.
 */
public final class DeleteTargets {
  private DeleteTargets() {}

  /**
   * Returns the keys and documents that an operation tried to delete, or an empty list if the
   * operation was rejected.
   *
   * @param operation a command, or a step of a transaction
   */
  public static List<WriteTarget> of(Object operation, Result result) {
    return switch (operation) {
      case KvOperation.Delete delete
          when result instanceof Result.Deleted done && !done.deleted() ->
          List.of(WriteTarget.newBuilder().setKey(wire(delete.key())).build());
      case KvOperation.DeleteRange range when result instanceof Result.RangeDeleted ->
          List.of(
              WriteTarget.newBuilder()
                  .setKey(wire(range.start()))
                  .setEnd(wire(range.end()))
                  .build());
      case DocumentOperation.Delete delete
          when result instanceof Result.DocumentsDeleted done
              && done.deleted() < delete.ids().size() ->
          delete.ids().stream().map(id -> document(delete.collection(), id)).toList();
      case KvOperation.Transaction transaction when result instanceof Result.TransactionDone done ->
          ofSteps(done.succeeded() ? transaction.then() : transaction.otherwise(), done.results());
      default -> List.of();
    };
  }

  private static List<WriteTarget> ofSteps(List<KvOperation.Step> steps, List<Result> results) {
    return IntStream.range(0, results.size())
        .boxed()
        .flatMap(i -> of(steps.get(i), results.get(i)).stream())
        .toList();
  }

  static WriteTarget document(String collection, String id) {
    return WriteTarget.newBuilder()
        .setCollection(collection)
        .setKey(ByteString.copyFromUtf8(id))
        .build();
  }

  private static ByteString wire(Bytes key) {
    return ByteString.copyFrom(key.array());
  }
}
