package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.client.EmbedderConfig;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that set the embedder of a collection. */
final class EmbedderOptions {
  @Option(
      names = "--embedder",
      paramLabel = "URL",
      description =
          "Endpoint compatible with OpenAI's /v1/embeddings, which the nodes call to compute"
              + " vectors from text. Needs the admin permission on the cluster.")
  private @Nullable String url;

  @Option(names = "--model", paramLabel = "NAME", description = "Model to request from --embedder.")
  private @Nullable String model;

  @Option(
      names = "--embed-field",
      paramLabel = "FIELD",
      description = "Metadata field that contains the text to embed (default: text).")
  private @Nullable String field;

  Optional<EmbedderConfig> get() {
    if (url != null) {
      return Optional.of(
          new EmbedderConfig(
              url,
              Objects.requireNonNullElse(model, ""),
              Objects.requireNonNullElse(field, "text")));
    }
    if (model != null || field != null) {
      throw CommandFailure.usage("--model and --embed-field need --embedder");
    }
    return Optional.empty();
  }
}
