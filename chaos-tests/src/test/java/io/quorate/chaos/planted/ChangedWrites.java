package io.quorate.chaos.planted;

import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.WriteApi;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;

/** Does not carry out what was asked, but something similar. */
record ChangedWrites(WriteApi sound, UnaryOperator<Operation> change) implements WriteApi {
  static Operation withoutCompares(Operation operation) {
    var unconditional = operation.getTransaction().toBuilder().clearCompares();
    return operation.hasTransaction()
        ? operation.toBuilder().setTransaction(unconditional).build()
        : operation;
  }

  static Operation withoutPrecondition(Operation operation) {
    var unconditional = operation.getPut().toBuilder().clearPrecondition();
    return operation.hasPut() ? operation.toBuilder().setPut(unconditional).build() : operation;
  }

  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext call, Executor answering) {
    return sound.writeAll(writes.stream().map(this::changed).toList(), call, answering);
  }

  private WriteRequest changed(WriteRequest write) {
    return write.toBuilder().setOperation(change.apply(write.getOperation())).build();
  }
}
