package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.EmbedderConfig;
import io.quorate.client.Quantization;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.v1.CollectionRoutes;
import io.quorate.server.http.v1.CollectionRoutes.Metric;
import io.quorate.server.security.EmbedderUrls;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The first line of the output of {@code doc export}.
 *
 * @param quorateExport the version of the format
 * @param embedder null if the collection has none, or if its URL was hidden from the caller
 * @param documents the number of documents that follow
 * @param revision the revision of the snapshot
 */
record ExportHeader(
    int quorateExport,
    String collection,
    int dimension,
    Metric metric,
    List<String> indexes,
    List<String> textFields,
    @Nullable String language,
    @Nullable Embedder embedder,
    int candidates,
    CollectionRoutes.Quantization quantization,
    long documents,
    String revision) {
  /** The field that distinguishes a header from a document. */
  static final String MARKER = "quorate_export";

  private static final int FORMAT = 1;

  record Embedder(String url, String model, String field) {}

  static ExportHeader of(CollectionInfo info, long revision) {
    var options = info.options();
    return new ExportHeader(
        FORMAT,
        info.name(),
        options.dimension(),
        Metric.valueOf(options.metric().name()),
        options.indexes(),
        options.textFields(),
        options.language().orElse(null),
        options
            .embedder()
            .filter(it -> !it.url().equals(EmbedderUrls.HIDDEN))
            .map(it -> new Embedder(it.url(), it.model(), it.field()))
            .orElse(null),
        options.candidates(),
        CollectionRoutes.Quantization.valueOf(options.quantization().name()),
        info.documents(),
        Long.toString(revision));
  }

  /** Parses a line, whose {@code fields} contain {@link #MARKER}. */
  static ExportHeader parse(String position, String line, Map<String, ?> fields) {
    if (!(fields.get(MARKER) instanceof Long format && format == FORMAT)) {
      throw CommandFailure.usage(
          "%s: the export has format %s, but this version reads format %d"
              .formatted(position, fields.get(MARKER), FORMAT));
    }
    return ApiJson.requireComplete(
        ApiJson.parse(position, line.getBytes(StandardCharsets.UTF_8), ExportHeader.class));
  }

  String toJson() {
    return ApiJson.toText(this);
  }

  CollectionOptions toOptions() {
    var options =
        CollectionOptions.vectors(dimension, DistanceMetric.valueOf(metric.name()))
            .withIndexes(indexes.toArray(String[]::new))
            .withTextFields(textFields.toArray(String[]::new))
            .withLanguage(language == null ? "" : language)
            .withCandidates(candidates)
            .withQuantization(Quantization.valueOf(quantization.name()));
    return embedder == null
        ? options
        : options.withEmbedder(
            EmbedderConfig.of(embedder.url(), embedder.model()).withField(embedder.field()));
  }
}
