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

/**
 * Injects a bug by modifying each write operation before passing it to the server's real write API.
 */
record WriteBugInjector(WriteApi delegate, UnaryOperator<Operation> change) implements WriteApi {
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
      List<WriteRequest> writes, RequestContext context, Executor responseExecutor) {
    return delegate.writeAll(
        writes.stream().map(this::changed).toList(), context, responseExecutor);
  }

  private WriteRequest changed(WriteRequest write) {
    return write.toBuilder().setOperation(change.apply(write.getOperation())).build();
  }
}
