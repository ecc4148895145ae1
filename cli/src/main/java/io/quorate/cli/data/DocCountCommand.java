package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate doc count}. */
@Command(
    name = "count",
    description = "Prints the number of documents that match a filter.",
    footer = {"", "Example:", "  quorate doc count articles --filter '{\"author.name\": \"Ada\"}'"})
final class DocCountCommand extends ClientCommand {
  @Parameters(paramLabel = "COLLECTION", description = "Collection name.")
  private String collection = "";

  @Option(
      names = "--filter",
      paramLabel = "JSON",
      description = "Metadata filter (default: all documents).")
  private String filter = "{}";

  @Mixin private ReadOptions read = new ReadOptions();

  @Override
  protected int run(QuorateClient client) {
    long count = read.applyTo(client.collection(collection)).count(DocumentParser.filter(filter));
    if (output().json()) output().document(Json.fields().add("count", count));
    else output().line(Long.toString(count));
    return ExitCode.OK;
  }
}
