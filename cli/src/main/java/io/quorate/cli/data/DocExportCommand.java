package io.quorate.cli.data;

import com.fasterxml.jackson.core.JsonGenerator;
import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.data.DocumentSource.Format;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.cli.output.ProgressBar;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.Document;
import io.quorate.client.DocumentCursor;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "export",
    description = {
      "Exports a consistent snapshot of a collection as JSONL.",
      "The first line has the collection's definition and the number of documents, with which `doc"
          + " import` creates the collection and detects a truncated file. Revisions and versions"
          + " are not exported."
    },
    footer = {
      "",
      "Examples:",
      "  quorate doc export articles articles.jsonl",
      "  quorate doc export articles | quorate --endpoints other:7400 doc import articles -"
    })
final class DocExportCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "COLLECTION", description = "Collection name.")
  private String collection = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "FILE",
      description = "Output file, compressed if its name ends with .gz (default: -, for stdout).")
  private @Nullable Path file;

  @Mixin private ReadOptions read = new ReadOptions();

  @Override
  protected int run(QuorateClient client) throws IOException {
    if (file != null
        && Format.of(file.toString()).filter(format -> format != Format.JSONL).isPresent()) {
      throw usage(
          "an export is always JSONL, but the name %s indicates another format; use a name that ends with .jsonl"
              .formatted(file));
    }
    try (var cursor = read.applyTo(client.collection(collection)).scan()) {
      var info = cursor.collection();
      var header = ExportHeader.of(info, cursor.header().revision());
      if (header.embedder() == null && info.options().embedder().isPresent()) {
        output().note("the embedder is not exported: only a cluster administrator can see its URL");
      }
      var count = ExportOutput.write(file, terminal(), out -> writeAll(out, header, cursor));
      output().note(summary(count));
    }
    return ExitCode.OK;
  }

  private long writeAll(OutputStream stream, ExportHeader header, DocumentCursor cursor)
      throws IOException {
    var count = 0L;
    var bar = new ProgressBar();
    try (var out = Json.FACTORY.createGenerator(stream);
        var progress =
            new ProgressLine(
                terminal(), done -> bar.text((double) done / header.documents()) + summary(done))) {
      out.disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET);
      out.setRootValueSeparator(null);
      out.writeRaw(header.toJson() + "\n");
      for (var document : cursor) {
        write(out, document);
        progress.show(++count);
      }
    }
    return count;
  }

  private static String summary(long count) {
    return "exported " + PluralFormatter.of(count, "document");
  }

  private static void write(JsonGenerator out, Document document) throws IOException {
    out.writeStartObject();
    out.writeStringField("id", document.id());
    out.writeFieldName("metadata");
    Json.write(out, document.metadata());
    var vector = document.vector();
    if (vector.length > 0) {
      out.writeArrayFieldStart("vector");
      for (var component : vector) out.writeNumber(component);
      out.writeEndArray();
    }
    out.writeEndObject();
    out.writeRaw('\n');
  }
}
