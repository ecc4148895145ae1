package io.quorate.cli.data;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.client.internal.ClientImpl;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.v1.TransactionRoutes.RunTransaction;
import io.quorate.server.http.v1.TransactionRoutes.TransactionResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "txn",
    description = {
      "Runs a transaction, which has the same JSON as for POST /v1/transactions.",
      "If all comparisons are true, applies the \"then\" operations, and if not, the \"otherwise\""
          + " operations. Exits with 0 in both cases; \"succeeded\" shows which branch ran.",
      "",
      "A comparison has a \"key\"; one of \"revision\", \"create_revision\","
          + " \"version\","
          + " \"lease_id\", \"value\" or \"exists\"; and a \"relation\": = (default), !=, < or >."
          + " For a key that does not exist, the revisions, version and lease are 0.",
      "With a \"prefix\", or a \"start\" and an \"end\", instead of a \"key\", it must hold for"
          + " every key in that range. An empty range is like a key that does not exist.",
      "An operation is one of:",
      "  {\"put\":{\"key\",\"value\",\"lease_id\",\"ttl_ms\",\"return_previous\"}}",
      "  {\"get\":{\"key\"}}",
      "  {\"delete\":{\"key\",\"return_previous\"}}",
      "  {\"delete_range\":{\"start\",\"end\",\"limit\"} or {\"prefix\",\"limit\"}}",
      "  {\"get_range\":{\"prefix\" or \"start\",\"end\";"
          + " \"limit\",\"descending\",\"keys_only\",\"count_only\"}}",
      "  {\"transaction\":{\"compares\",\"then\",\"otherwise\"}}",
      "  {\"put_documents\":{\"collection\",\"documents\"}} "
          + " {\"delete_documents\":{\"collection\",\"ids\"}}",
      "  {\"update_documents\":{\"collection\",\"ids\",\"set\",\"unset\"}}",
      "Revisions are strings. If a comparison has a \"collection\", its key is a document ID.",
      "For binary keys and values, use \"key_base64\", \"value_base64\" and so on."
    },
    footer = {
      "",
      "Example:",
      "  echo"
          + " '{\"compares\":[{\"key\":\"stock\",\"value\":\"3\"}],\"then\":[{\"put\":{\"key\":\"stock\",\"value\":\"2\"}}],",
      "         \"otherwise\":[{\"get\":{\"key\":\"stock\"}}]}' | quorate txn -"
    })
public final class TxnCommand extends ClientCommand {
  @Parameters(paramLabel = "FILE", description = "JSON file with the transaction, or - for stdin.")
  private String file = "";

  @Mixin private WriteOptions write = new WriteOptions();

  @Override
  protected int run(QuorateClient client) throws IOException {
    var transaction =
        file.equals("-")
            ? parse("stdin", terminal().in().readAllBytes())
            : parse(file, Files.readAllBytes(Path.of(file)));
    var result = ((ClientImpl) client).transaction(transaction, write.concern());
    var response = TransactionResponse.of(lastReply(WriteReply.class));
    if (output().json()) {
      output().response(response);
    } else {
      var branch = result.succeeded() ? "succeeded: then" : "comparison failed: else";
      output().line(branch + " branch applied, " + WriteOptions.text(result.write()));
      response.outcome().results().forEach(each -> output().line("  " + ApiJson.toText(each)));
    }
    return ExitCode.OK;
  }

  /**
   * Parses a transaction.
   *
   * @throws CommandFailure if it is invalid; the message starts with the name of the file
   */
  static Transaction parse(String name, byte[] json) {
    try {
      var request = ApiJson.parse("a transaction", json, RunTransaction.class);
      return ApiJson.requireComplete(request).toProto();
    } catch (HttpException e) {
      var line =
          e.getCause() instanceof JsonProcessingException cause && cause.getLocation() != null
              ? ":" + cause.getLocation().getLineNr()
              : "";
      throw CommandFailure.usage(name + line + ": " + e.getMessage());
    }
  }
}
