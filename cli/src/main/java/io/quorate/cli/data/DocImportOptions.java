package io.quorate.cli.data;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code doc import} that control how input is turned into documents. */
final class DocImportOptions {
  static final class Separator implements ITypeConverter<Character> {
    @Override
    public Character convert(String text) {
      if (text.equals("tab") || text.equals("\\t")) return '\t';
      if (text.matches("[^\"\\r\\n]") && text.length() == 1) return text.charAt(0);
      throw new TypeConversionException(
          "expected `tab`, or one character other than a double quote or a line break");
    }
  }

  enum Quoting {
    DOUBLE,
    NONE
  }

  @Option(
      names = "--id-column",
      paramLabel = "NAME",
      description = "The column or JSON field that holds the IDs (default: id).")
  @Nullable String idColumn;

  @Option(
      names = "--vector-column",
      paramLabel = "NAME",
      description = "The column or JSON field that holds the vectors (default: vector).")
  @Nullable String vectorColumn;

  @Option(
      names = "--exclude-column",
      paramLabel = "NAME",
      description = "A column, JSON field or dotted path to leave out. May be repeated.")
  List<String> excluded = new ArrayList<>();

  @Option(
      names = "--string-column",
      paramLabel = "NAME",
      description =
          "A CSV or TSV column to import as strings, even if it looks numeric. May be repeated.")
  List<String> stringColumns = new ArrayList<>();

  @Option(
      names = "--quoting",
      paramLabel = "double|none",
      description =
          "Whether double quotes enclose CSV and TSV cells, or are ordinary text (default: double,"
              + " but a tab-separated cell must not span lines).")
  @Nullable Quoting quoting;

  @Option(
      names = "--separator",
      converter = Separator.class,
      paramLabel = "CHAR",
      description =
          "The character between CSV cells, or `tab` (default: the one in a first line `sep=CHAR`,"
              + " or else detected from the header).")
  @Nullable Character separator;

  @Option(
      names = "--id-prefix",
      paramLabel = "TEXT",
      description = "Prepends TEXT to every ID, whether it is read or generated.")
  String idPrefix = "";

  @Option(
      names = "--allow-missing-vectors",
      description =
          "Accepts a Parquet file without a vector column, and documents without a vector whose"
              + " metadata looks like one. Does not call the collection's embedder.")
  boolean allowMissingVectors;

  @Option(
      names = "--nan-as-missing",
      description = "Omits metadata fields whose value is NaN instead of failing.")
  boolean nanAsMissing;

  /** Returns a new set of the columns that the user has named. */
  Set<String> namedColumns() {
    var named = new LinkedHashSet<>(excluded);
    named.addAll(stringColumns);
    if (idColumn != null) named.add(idColumn);
    if (vectorColumn != null) named.add(vectorColumn);
    return named;
  }

  String idColumn() {
    return idColumn == null ? "id" : idColumn;
  }

  String vectorColumn() {
    return vectorColumn == null ? "vector" : vectorColumn;
  }
}
