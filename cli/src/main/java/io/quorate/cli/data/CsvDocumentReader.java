package io.quorate.cli.data;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.csv.CsvFactory;
import com.fasterxml.jackson.dataformat.csv.CsvParser;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import com.google.common.base.CharMatcher;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.data.DocImportOptions.Quoting;
import io.quorate.json.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads one document from each row of a CSV or TSV file with a header. Types are inferred per
 * column instead of per cell, so that codes such as 02134 and 90210 are all strings. Not
 * thread-safe.
 */
final class CsvDocumentReader implements DocumentSource {
  private static final Set<String> NAN = Set.of("NaN", "nan", "NA");
  private static final Pattern COMPONENT_SEPARATOR = Pattern.compile("\\s*,\\s*|\\s+");

  /** The line with which a file tells Excel its separator. */
  private static final Pattern DECLARATION = Pattern.compile("(?i)\"?sep=([\\t -!#-~])\\1*\"?\\R");

  private record Row(long line, List<String> cells) {}

  private final String name;
  private final CsvParser parser;
  private final DocImportOptions options;
  private final boolean allowsLineBreaks;
  private final List<String> columns = new ArrayList<>();
  private final Map<String, Class<?>> types = new HashMap<>();

  /** The rows that determined the types, and have not yet been returned as documents. */
  private final ArrayDeque<Row> sample = new ArrayDeque<>();

  private long line = 1;

  /** The number of lines that the parser has not seen. */
  private long skippedLines;

  CsvDocumentReader(String name, BufferedReader in, Format format, DocImportOptions options)
      throws IOException {
    this.name = name;
    this.options = options;
    parser = new CsvFactory().createParser(in);
    var separator = separator(in, format);
    var schema = CsvSchema.emptySchema().withColumnSeparator(separator);
    parser.setSchema(options.quoting == Quoting.NONE ? schema.withoutQuoteChar() : schema);
    // TSV is often written without quoting, so a cell that starts with a quote could merge rows.
    allowsLineBreaks = separator != '\t' || options.quoting == Quoting.DOUBLE;
    var header = readRow();
    if (header == null) return;
    for (var cell : header.cells()) {
      var column = cell.isBlank() ? "column" + (columns.size() + 1) : cell;
      if (columns.contains(column))
        throw invalid("two columns are named \"" + column + "\"; rename one");
      columns.add(column);
    }
    for (var column : options.namedColumns()) {
      if (!columns.contains(column)) throw invalid("has no column " + column + ", only " + columns);
    }
    inferTypes();
  }

  /** Returns the separator, and skips the line that declares it, if there is one. */
  private char separator(BufferedReader in, Format format) throws IOException {
    var start = new StringBuilder();
    try {
      var _ =
          FileEncodings.peek(
              in,
              next ->
                  next < 0
                      || (next == '\n' && start.indexOf("\n") >= 0)
                      || start.append((char) next).isEmpty());
    } catch (CharacterCodingException e) {
      throw notUtf8();
    }
    var declared = DECLARATION.matcher(start);
    var isDeclared = declared.lookingAt();
    if (isDeclared) {
      in.readLine();
      skippedLines = 1;
    }
    if (options.separator != null) return options.separator;
    if (isDeclared) return declared.group(1).charAt(0);
    if (format == Format.TSV) return '\t';
    var lines = (start.toString().replaceAll("\"[^\"]*\"", "") + "\n").split("\n", -1);
    // The first of equal candidates wins, and a comma is the most likely to be part of a name.
    return Stream.of('\t', ';', ',')
        .filter(each -> count(lines[0], each) > 0)
        .max(
            Comparator.<Character, Boolean>comparing(
                    each -> count(lines[0], each) == count(lines[1], each))
                .thenComparingInt(each -> count(lines[0], each)))
        .orElse(count(lines[0], '|') > 0 ? '|' : ',');
  }

  private static int count(String line, char separator) {
    return CharMatcher.is(separator).countIn(line);
  }

  private void inferTypes() throws IOException {
    options.namedColumns().forEach(column -> types.put(column, String.class));
    types.put(options.idColumn(), String.class);
    while (sample.size() < MAX_ROWS_AHEAD
        && parser.currentLocation().getCharOffset() < MAX_CHARS_AHEAD) {
      var row = readRow();
      if (row == null) return;
      sample.add(row);
      if (row.cells().size() != columns.size()) continue;
      for (var i = 0; i < columns.size(); i++) {
        var value = parse(row.cells().get(i));
        if (value == null) continue;
        types.merge(columns.get(i), typeOf(value), (a, b) -> a.equals(b) ? a : String.class);
      }
    }
  }

  /** Returns the boolean, number, list or object in a cell, or else its text; null if missing. */
  private @Nullable Object parse(String cell) {
    if (cell.isEmpty() || (options.nanAsMissing && NAN.contains(cell))) return null;
    if (cell.equalsIgnoreCase("true") || cell.equalsIgnoreCase("false"))
      return Boolean.valueOf(cell);
    try {
      return "-0123456789[{".indexOf(cell.charAt(0)) < 0 ? cell : Json.parse(cell);
    } catch (JsonProcessingException e) {
      // This includes numbers with leading zeros, and integers of more than 64 bits.
      return cell;
    }
  }

  private static Class<?> typeOf(Object value) {
    return value instanceof Number ? Number.class : value.getClass();
  }

  @Override
  public Optional<Item> next() throws IOException {
    var row = sample.isEmpty() ? readRow() : sample.remove();
    if (row == null) return Optional.empty();
    line = row.line();
    return Optional.of(Item.convert(row.cells(), () -> toItem(row.cells())));
  }

  private Item toItem(List<String> cells) {
    if (cells.size() != columns.size()) {
      throw invalid(
          "expected %d cells, as in the header; found %d".formatted(columns.size(), cells.size()));
    }
    var fields = new HashMap<String, @Nullable Object>();
    for (var i = 0; i < cells.size(); i++) {
      var column = columns.get(i);
      if (!options.excluded.contains(column)) fields.put(column, value(column, cells.get(i)));
    }
    var hasId = fields.containsKey(options.idColumn());
    return RowMapper.toItem(position(), fields, hasId, options);
  }

  private @Nullable Object value(String column, String cell) {
    if (cell.isEmpty()) return null;
    if (column.equals(options.vectorColumn())) return vector(cell.strip());
    var value = String.class.equals(types.get(column)) ? cell : parse(cell);
    if (value == null || types.computeIfAbsent(column, _ -> typeOf(value)).isInstance(value))
      return value;
    throw invalid(
        "\"%.40s\" differs in type from the earlier values of column \"%s\"; correct it, or name the column with --string-column and import all rows again"
            .formatted(cell, column));
  }

  /** Parses {@code [1, 2]}, NumPy's {@code [1. 2.]} or PostgreSQL's <code>{1,2}</code>. */
  private List<Float> vector(String cell) {
    try {
      if (!cell.matches("(?s)\\[.*]|\\{.*}")) throw new NumberFormatException();
      var components = cell.substring(1, cell.length() - 1).strip();
      if (components.isEmpty()) return List.of();
      return COMPONENT_SEPARATOR.splitAsStream(components).map(Float::valueOf).toList();
    } catch (NumberFormatException e) {
      throw invalid(
          "the vector must be a list of numbers, such as [0.5, -1]; found %.80s".formatted(cell));
    }
  }

  @Override
  public boolean skip() throws IOException {
    var row = sample.isEmpty() ? readRow() : sample.remove();
    if (row == null) return false;
    if (row.cells().size() != columns.size()) return true;
    // A resumed import must infer the same types as the run that wrote this row.
    for (var i = 0; i < columns.size(); i++) {
      var value = types.containsKey(columns.get(i)) ? null : parse(row.cells().get(i));
      if (value != null) types.put(columns.get(i), typeOf(value));
    }
    return true;
  }

  /** Returns the next row that has a cell with content, or null at the end of the input. */
  private @Nullable Row readRow() throws IOException {
    try {
      while (parser.nextToken() != null) {
        line = skippedLines + parser.currentLocation().getLineNr();
        var cells = new ArrayList<String>();
        while (parser.nextToken() == JsonToken.VALUE_STRING) cells.add(parser.getText());
        if (!allowsLineBreaks
            && cells.stream().anyMatch(cell -> cell.contains("\n") || cell.contains("\r"))) {
          throw invalid(
              "a quoted cell spans several lines; use --quoting double if that is intended, or"
                  + " --quoting none if quotes are ordinary text");
        }
        if (!cells.stream().allMatch(String::isEmpty)) return new Row(line, cells);
      }
      return null;
    } catch (JsonProcessingException e) {
      throw invalid(
          "is not valid CSV: %s; if quotes are ordinary text, use --quoting none"
              .formatted(Json.reason(e)));
    } catch (CharacterCodingException e) {
      throw notUtf8();
    }
  }

  private CommandFailure notUtf8() {
    return invalid(
        "this line or a later one is not UTF-8; convert the file, for example with `iconv -f"
            + " WINDOWS-1252 -t UTF-8 FILE`");
  }

  private CommandFailure invalid(String reason) {
    return CommandFailure.usage(position() + ": " + reason);
  }

  @Override
  public String position() {
    return name + ":" + line;
  }

  @Override
  public void close() throws IOException {
    parser.close();
  }
}
