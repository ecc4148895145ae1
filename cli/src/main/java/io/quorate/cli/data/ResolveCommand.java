package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.OperationId;
import io.quorate.client.OperationOutcome;
import io.quorate.client.QuorateClient;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.v1.CollectionRoutes.CollectionInfo;
import io.quorate.server.http.v1.LeaseRoutes.LeaseState;
import io.quorate.server.http.v1.TransactionRoutes.StepResult;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code quorate resolve}, which determines whether a write with an unknown outcome was
 * applied.
 */
@Command(
    name = "resolve",
    description = {
      "Determines the outcome of a write whose outcome is unknown.",
      "If the write was applied, prints its result; otherwise, guarantees that it will never be"
          + " applied. The outcome is final. Exits with 0 in both cases."
    },
    footer = {"", "Example:", "  quorate resolve 4711-12"})
public final class ResolveCommand extends ClientCommand {
  @Parameters(
      paramLabel = "OPERATION_ID",
      description =
          "Operation ID in the form SESSION-SEQUENCE, from the error message of a write with an"
              + " unknown outcome.")
  private String operation = "";

  @Override
  protected int run(QuorateClient client) {
    var resolution = client.resolve(OperationId.parse(operation));
    if (output().json()) output().response(json(resolution));
    else output().line(text(resolution));
    return ExitCode.OK;
  }

  record Resolution(
      String operationId,
      String outcome,
      boolean applied,
      long index,
      @Nullable Object result,
      @Nullable Rejection rejection) {}

  record Rejection(String code, String message) {}

  private Resolution json(OperationOutcome resolution) {
    return new Resolution(
        resolution.operation().toString(),
        resolution.outcome().name(),
        resolution.applied(),
        resolution.index(),
        resolution.result().isPresent() ? result() : null,
        resolution
            .rejection()
            .map(e -> new Rejection(e.code().name(), String.valueOf(e.getMessage())))
            .orElse(null));
  }

  /** Returns an object whose only field is named after the operation, as in a transaction. */
  private Object result() {
    var result = lastReply(WriteReply.class).getResult().getResolve().getResult();
    if (result.hasCollection()) {
      return Map.of("collection", CollectionInfo.of(result.getCollection().getCollection()));
    }
    return result.hasLease()
        ? Map.of("lease", LeaseState.of(result.getLease()))
        : StepResult.of(result);
  }

  private String text(OperationOutcome resolution) {
    var id = resolution.operation();
    if (resolution.applied()) {
      return id
          + " was applied at index "
          + resolution.index()
          + (resolution.result().isPresent() ? ": " + ApiJson.toText(result()) : "");
    }
    return id
        + resolution
            .rejection()
            .map(rejection -> " was rejected and had no effect: " + rejection.getMessage())
            .orElse(" was not applied and never will be");
  }
}
