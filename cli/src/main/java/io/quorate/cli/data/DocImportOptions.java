package io.quorate.cli.data;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code doc import} that control how input is turned into documents. */
final class DocImportOptions {
  @Option(
      names = "--id-column",
      paramLabel = "NAME",
      description = "The Parquet column that holds the IDs (default: id).")
  @Nullable String idColumn;

  @Option(
      names = "--vector-column",
      paramLabel = "NAME",
      description = "The Parquet column that holds the vectors (default: vector).")
  @Nullable String vectorColumn;

  @Option(
      names = "--allow-missing-vectors",
      description =
          "Accepts a Parquet file without a vector column, and documents without a vector whose"
              + " metadata looks like one.")
  boolean allowMissingVectors;

  @Option(
      names = "--nan-as-missing",
      description = "Omits metadata fields whose value is NaN instead of failing.")
  boolean nanAsMissing;
}
