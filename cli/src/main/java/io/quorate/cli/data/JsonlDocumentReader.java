package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads one document from each line that is not blank. The first line is either an {@link
 * ExportHeader} or determines whether the documents have IDs. Not thread-safe.
 */
final class JsonlDocumentReader implements DocumentSource {
  private static final String FORMATS =
      "the input is read as JSONL unless its name or --format selects parquet, npy, fvecs or idx";

  /** The fields that the cluster assigns, which the output of {@code doc query} contains. */
  private static final List<String> ASSIGNED = List.of("revision", "create_revision", "version");

  // The limits of readAhead, which keeps the lines in memory.
  private static final int MAX_LINES_AHEAD = 1_000;
  private static final int MAX_CHARS_AHEAD = 16 << 20;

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

  private long lineNumber;
  private long documents;

  JsonlDocumentReader(String name, InputStream in, DocImportOptions options) throws IOException {
    this.name = name;
    this.options = options;
    unseen = options.namedColumns();
    // Pass an explicit decoder so that invalid UTF-8 causes an error instead of being replaced.
    lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8.newDecoder()));
    var line = readLine();
    var fields = line == null ? null : tryParse(line);
    header =
        line != null && fields != null && fields.containsKey(ExportHeader.MARKER)
            ? ExportHeader.parse(position(), line, fields)
            : null;
    if (line != null && header == null) ahead.add(new Line(lineNumber, line));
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
    var row = parse(line);
    options.excluded.forEach(path -> RowMapper.remove(row, path));
    if (row.containsKey(ExportHeader.MARKER)) {
      throw invalid("another export starts here; pass each export as a separate file");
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
      throw invalid("has an \"id\", but the first line has none; give all lines an ID, or none");
    }
    return Optional.of(RowMapper.toItem(position(), row, hasIds, options));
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
    while (!unseen.isEmpty() && ahead.size() < MAX_LINES_AHEAD && characters < MAX_CHARS_AHEAD) {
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
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        lineNumber++;
        var text = lineNumber == 1 && line.startsWith("\uFEFF") ? line.substring(1) : line;
        if (!text.isBlank()) return text;
      }
      return null;
    } catch (CharacterCodingException e) {
      // The reader decodes ahead, so the invalid bytes may be on a later line.
      lineNumber++;
      throw invalid("this line or a later one is not UTF-8; " + FORMATS);
    }
  }

  private CommandFailure invalid(String reason) {
    return CommandFailure.usage(position() + ": " + reason);
  }

  @Override
  public String position() {
    return name + ":" + lineNumber;
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
