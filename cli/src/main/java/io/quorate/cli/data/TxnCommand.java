package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate txn}. */
@Command(
    name = "txn",
    description = {
      "Runs a transaction.",
      "If all comparisons are true, applies the \"then\" operations; otherwise, applies the"
          + " \"else\" operations. Exits with 0 in both cases; \"succeeded\" shows which branch"
          + " ran.",
      "",
      "A comparison has a \"key\"; one of \"revision\", \"create_revision\","
          + " \"version\","
          + " \"lease\", \"value\" or \"exists\"; and an operator \"is\": = (default), !=, < or >."
          + " For a key that does not exist, the revisions, version and lease are 0.",
      "An operation is one of:",
      "  {\"put\":{\"key\",\"value\",\"lease\",\"ttl_ms\",\"previous\"}}  {\"get\":{\"key\"}}",
      "  {\"delete\":{\"key\",\"previous\"}}                 "
          + " {\"delete_range\":{\"start\",\"end\",\"limit\"} or {\"prefix\",\"limit\"}}",
      "  {\"put_documents\":{\"collection\",\"documents\"}} "
          + " {\"delete_documents\":{\"collection\",\"ids\"}}",
      "  {\"update_documents\":{\"collection\",\"ids\",\"set\",\"unset\"}}",
      "If a comparison has a \"collection\", its key is a document ID.",
      "For binary keys and values, use \"key_base64\", \"value_base64\" and so on."
    },
    footer = {
      "",
      "Example:",
      "  echo"
          + " '{\"compare\":[{\"key\":\"stock\",\"value\":\"3\"}],\"then\":[{\"put\":{\"key\":\"stock\",\"value\":\"2\"}}],",
      "         \"else\":[{\"get\":{\"key\":\"stock\"}}]}' | quorate txn -"
    })
public final class TxnCommand extends ClientCommand {
  @Parameters(paramLabel = "FILE", description = "JSON file with the transaction, or - for stdin.")
  private String file = "";

  @Mixin private WriteOptions write = new WriteOptions();

  @Override
  protected int run(QuorateClient client) throws IOException {
    var transaction = TransactionJsonParser.parse(file.equals("-") ? "stdin" : file, text());
    var result = write.applyTo(client.kv()).transaction(transaction);
    var results = result.results().stream().map(OpResultJson::of).toList();
    if (output().json()) {
      var fields = Json.fields().add("succeeded", result.succeeded()).add("results", results);
      output().document(WriteOptions.add(fields, result.write()));
    } else {
      var branch = result.succeeded() ? "succeeded: then" : "comparison failed: else";
      output().line(branch + " branch applied, " + WriteOptions.text(result.write()));
      results.forEach(each -> output().line("  " + Json.text(each)));
    }
    return ExitCode.OK;
  }

  private String text() throws IOException {
    return file.equals("-")
        ? new String(terminal().in().readAllBytes(), StandardCharsets.UTF_8)
        : Files.readString(Path.of(file));
  }
}
