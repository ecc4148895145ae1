package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.OperationId;
import io.quorate.client.OperationOutcome;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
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
    if (output().json()) output().document(json(resolution));
    else output().line(text(resolution));
    return ExitCode.OK;
  }

  private static Json.Fields json(OperationOutcome resolution) {
    var fields =
        Json.fields()
            .add("operation_id", resolution.operation().toString())
            .add("outcome", resolution.outcome().name())
            .add("applied", resolution.applied())
            .add("index", resolution.index());
    resolution.result().ifPresent(result -> fields.add("result", OpResultJson.of(result)));
    resolution
        .rejection()
        .ifPresent(
            rejection ->
                fields.add(
                    "rejection",
                    Json.fields()
                        .add("code", rejection.code().name())
                        .add("message", rejection.getMessage())));
    return fields;
  }

  private static String text(OperationOutcome resolution) {
    var id = resolution.operation();
    if (resolution.applied()) {
      return id
          + " was applied at index "
          + resolution.index()
          + resolution.result().map(result -> ": " + Json.text(OpResultJson.of(result))).orElse("");
    }
    return id
        + resolution
            .rejection()
            .map(rejection -> " was rejected and had no effect: " + rejection.getMessage())
            .orElse(" was not applied and never will be");
  }
}
