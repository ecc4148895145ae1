package io.quorate.cli.data;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.quorate.cli.CommandFailure;
import io.quorate.json.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads one document from each line that is not blank, or from each element of an array, which is
 * treated as a line. The first line may be an {@link ExportHeader}. Otherwise, the first valid one
 * determines whether the documents have IDs. Not thread-safe.
 */
final class JsonDocumentReader implements DocumentSource {
  private static final String FORMATS =
      "the input is read as JSON unless its name or --format selects csv, tsv, parquet, npy, fvecs"
          + " or idx";

  /** The fields that the cluster assigns, which the output of {@code doc query} contains. */
  private static final List<String> ASSIGNED = List.of("revision", "create_revision", "version");

  private record Line(long number, String text) {}

  private final String name;
  private final BufferedReader lines;
  private final DocImportOptions options;
  private final @Nullable ExportHeader header;
  private final boolean hasIds;

  /** The columns named by options that no line so far has contained. */
  private final Set<String> unseen;

  /** The lines that have been read, but not yet returned as documents. */
  private final ArrayDeque<Line> ahead = new ArrayDeque<>();

  /** The parser of the input, if it is an array. */
  private @Nullable JsonParser array;

  /** A problem that a row has revealed, and that makes the following rows invalid too. */
  private @Nullable CommandFailure fileProblem;

  private long lineNumber;
  private long documents;

  JsonDocumentReader(String name, BufferedReader lines, DocImportOptions options)
      throws IOException {
    this.name = name;
    this.options = options;
    unseen = options.namedColumns();
    this.lines = lines;
    var line = readLine();
    var fields = line == null ? null : tryParse(line);
    header =
        line != null && fields != null && fields.containsKey(ExportHeader.MARKER)
            ? ExportHeader.parse(position(), line, fields)
            : null;
    if (line != null && header == null) ahead.add(new Line(lineNumber, line));
    if (array == null && fields != null && JsonDialects.isPandas(fields)) {
      var second = readLine();
      if (second == null) throw invalid(JsonDialects.PANDAS_ADVICE);
      ahead.add(new Line(lineNumber, second));
    }
    while (line != null && fields == null && ahead.size() < MAX_ROWS_AHEAD) {
      line = readLine();
      if (line != null) {
        ahead.add(new Line(lineNumber, line));
        fields = tryParse(line);
      }
    }
    hasIds =
        !options.excluded.contains(options.idColumn())
            && (header != null
                || fields == null
                || options.idColumn != null
                || fields.containsKey("id"));
  }

  /** Returns null for an invalid line, which {@link #next} reports unless it is skipped. */
  private @Nullable Map<String, @Nullable Object> tryParse(String line) {
    try {
      return parse(line);
    } catch (CommandFailure e) {
      return null;
    }
  }

  private Map<String, @Nullable Object> parse(String line) {
    if (!line.stripLeading().startsWith("{")) throw invalid("expected a JSON object; " + FORMATS);
    if (line.strip().equals("{")) {
      throw invalid(
          "expected one object per line, or an array; convert the file with `jq -c . FILE`");
    }
    return DocumentParser.row(position() + ":", line, options);
  }

  @Override
  public Optional<ExportHeader> header() {
    return Optional.ofNullable(header);
  }

  @Override
  public Optional<Item> next() throws IOException {
    var line = nextDocumentLine();
    if (line == null) return Optional.empty();
    var item = Item.convert(line, () -> toItem(line));
    if (fileProblem != null) throw fileProblem;
    return Optional.of(item);
  }

  private Item toItem(String line) {
    var row = parse(line);
    options.excluded.forEach(path -> RowMapper.remove(row, path));
    if (JsonDialects.isMongoDb(row)) throw invalid(JsonDialects.MONGODB_ADVICE);
    if (row.containsKey(ExportHeader.MARKER)) {
      fileProblem = invalid("another export starts here; pass each export as a separate file");
    }
    if (row.containsKey("vector_omitted")) {
      throw invalid(
          "comes from a query that omitted the vector, so importing it would erase the stored"
              + " vector; query with --vectors");
    }
    var metadata = row.get("metadata");
    if (metadata != null && !(metadata instanceof Map)) {
      throw invalid("\"metadata\" must be a JSON object, such as {\"lang\": \"en\"}");
    }
    if (metadata != null && row.keySet().containsAll(ASSIGNED)) {
      ASSIGNED.forEach(row::remove);
    }
    if (!hasIds && row.containsKey("id")) {
      fileProblem =
          invalid("has an \"id\", but the first row has none; give all rows an ID, or none");
    }
    return RowMapper.toItem(position(), row, hasIds, options);
  }

  @Override
  public boolean skip() throws IOException {
    return nextDocumentLine() != null;
  }

  @Override
  public boolean hasSeen(String column) {
    return !unseen.contains(column);
  }

  /**
   * Reads ahead until each column that an option names has appeared, and fails if the first lines
   * lack one. Later calls of {@link #next} still return those lines.
   */
  void readAhead() throws IOException {
    ahead.forEach(line -> recordColumns(line.text()));
    var characters = 0L;
    while (!unseen.isEmpty() && ahead.size() < MAX_ROWS_AHEAD && characters < MAX_CHARS_AHEAD) {
      var line = readLine();
      if (line == null) break;
      ahead.add(new Line(lineNumber, line));
      characters += line.length();
      recordColumns(line);
    }
    if (unseen.isEmpty() || ahead.isEmpty()) return;
    throw CommandFailure.usage(
        "no valid row of %s up to line %d has a field named \"%s\"; correct or remove the option that names it, or import from a file if only later rows have the field"
            .formatted(name, lineNumber, unseen.iterator().next()));
  }

  private void recordColumns(String line) {
    var row = unseen.isEmpty() ? null : tryParse(line);
    if (row != null) {
      unseen.removeIf(path -> row.containsKey(path) || RowMapper.remove(row, path) != null);
    }
  }

  private @Nullable String nextDocumentLine() throws IOException {
    var buffered = ahead.poll();
    if (buffered != null) lineNumber = buffered.number();
    var line = buffered == null ? readLine() : buffered.text();
    if (line != null) {
      documents++;
      recordColumns(line);
    }
    if (header != null && line == null && documents < header.documents()) {
      throw invalid(
          "the export is truncated after %d of its %d documents"
              .formatted(documents, header.documents()));
    }
    if (header != null && documents > header.documents()) {
      throw invalid(
          "the export has more than its %d documents; remove the first line of an edited export"
              .formatted(header.documents()));
    }
    return line;
  }

  private @Nullable String readLine() throws IOException {
    try {
      if (lineNumber == 0 && FileEncodings.peek(lines, it -> !Character.isWhitespace(it)) == '[') {
        lineNumber = 1;
        array = Json.FACTORY.createParser(lines);
        array.nextToken();
      }
      if (array != null) return readElement(array);
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        lineNumber++;
        if (!line.isBlank()) return line;
      }
      return null;
    } catch (JsonProcessingException e) {
      var at = e.getLocation() == null ? "" : " at " + e.getLocation().offsetDescription();
      throw CommandFailure.usage(name + " is not valid JSON" + at + ": " + Json.reason(e));
    } catch (CharacterCodingException e) {
      // The reader decodes ahead, so the invalid bytes may be on a later line.
      if (array == null) lineNumber++;
      throw invalid("this line or a later one is not UTF-8; " + FORMATS);
    }
  }

  /** Returns the text of the next element, or null at the end of the array. */
  private @Nullable String readElement(JsonParser parser) throws IOException {
    var first = parser.nextToken();
    if (first == null || first == JsonToken.END_ARRAY) {
      if (parser.nextToken() == null) return null;
      throw CommandFailure.usage(name + " has data after the end of its JSON array");
    }
    lineNumber = parser.currentTokenLocation().getLineNr();
    var text = new StringWriter();
    try (var out = Json.FACTORY.createGenerator(text)) {
      do {
        // Copy the digits, because copyCurrentEvent would round them to a double.
        if (parser.currentToken().isNumeric()) out.writeNumber(parser.getText());
        else out.copyCurrentEvent(parser);
      } while (!out.getOutputContext().inRoot() && parser.nextToken() != null);
    }
    return text.toString();
  }

  private CommandFailure invalid(String reason) {
    return CommandFailure.usage(position() + ": " + reason);
  }

  @Override
  public String position() {
    return name
        + ":"
        + lineNumber
        + (array == null || documents == 0 ? "" : ": row " + (documents - 1));
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
