package io.quorate.cli.data;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.json.Json;
import io.quorate.text.SpellingSuggestions;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads hand-written JSON token by token, checking each token against the expected structure. Every
 * error becomes a {@link CommandFailure} with the usage exit code and a message of the form {@code
 * FILE:LINE:COLUMN: expected …, found …}. Unknown fields are errors too, because ignoring a
 * misspelled condition would run a different operation than the user intended.
 */
final class JsonInput implements AutoCloseable {
  /** Reads one value. The input is positioned at the value's first token. */
  interface Reader {
    void read() throws IOException;
  }

  /** An allowed field of an object, with the reader for its value. */
  record Field(String name, Reader reader) {}

  /** A position in the input. Lines and columns are counted from 1. */
  record Position(int line, int column) {
    static Position of(JsonLocation location) {
      return new Position(
          // Use at least column 1, because the JSON parser reports column 0 for empty input.
          location.getLineNr(), Math.max(1, location.getColumnNr()));
    }
  }

  private final String name;
  private final int firstLine;
  private final JsonParser parser;

  /** Creates a reader for {@code text}. {@code name} precedes the line number in error messages. */
  JsonInput(String name, String text) throws IOException {
    this(name, text, 1);
  }

  /** Creates a reader for text that starts at line {@code firstLine} of its file. */
  JsonInput(String name, String text, int firstLine) throws IOException {
    this.name = name;
    this.firstLine = firstLine;
    parser = Json.FACTORY.createParser(text);
    next();
  }

  private @Nullable JsonToken next() throws IOException {
    try {
      return parser.nextToken();
    } catch (JsonProcessingException e) {
      var position = e.getLocation() == null ? currentPosition() : Position.of(e.getLocation());
      throw error(position, Json.reason(e));
    }
  }

  /** Returns the position at which the current token starts. */
  Position currentPosition() {
    return Position.of(parser.currentTokenLocation());
  }

  void object(String label, List<Field> known) throws IOException {
    expect(JsonToken.START_OBJECT, label + ", a JSON object");
    var seen = new HashSet<String>();
    while (next() == JsonToken.FIELD_NAME) {
      var field = parser.currentName();
      var reader = known.stream().filter(candidate -> candidate.name().equals(field)).findFirst();
      if (reader.isEmpty()) throw unknownField(label, field, known);
      if (!seen.add(field)) throw error("duplicate field \"" + field + "\"");
      next();
      reader.get().reader().read();
    }
  }

  private CommandFailure unknownField(String label, String field, List<Field> known) {
    var names = known.stream().map(Field::name).toList();
    return error(
        "%s has no field \"%s\"%s Valid fields: %s"
            .formatted(
                label,
                field,
                SpellingSuggestions.closest(field, names)
                    .map(suggestion -> "; did you mean \"" + suggestion + "\"?")
                    .orElse("."),
                String.join(", ", names)));
  }

  void list(String label, Reader element) throws IOException {
    expect(JsonToken.START_ARRAY, "\"" + label + "\" to be a list");
    while (next() != JsonToken.END_ARRAY) element.read();
  }

  String string() throws IOException {
    expect(JsonToken.VALUE_STRING, "a string");
    return parser.getText();
  }

  /** Reads a non-negative integer. */
  long number() throws IOException {
    expect(JsonToken.VALUE_NUMBER_INT, "an integer");
    try {
      var number = parser.getLongValue();
      if (number >= 0) return number;
    } catch (JsonProcessingException e) {
      // The number does not fit in 64 bits. Fall through to the error below, which states the
      // valid range.
    }
    throw error("expected a number from 0 to 2^63-1, found " + parser.getText());
  }

  /** Reads a revision, which is normally a string because many JSON tools round large numbers. */
  long revision() throws IOException {
    if (parser.currentToken() != JsonToken.VALUE_STRING) return number();
    try {
      var revision = Long.parseLong(parser.getText());
      if (revision >= 0) return revision;
    } catch (NumberFormatException e) {
      // Fall through to the error below, which states the valid range.
    }
    throw error("expected a revision from 0 to 2^63-1, found " + found());
  }

  boolean bool() throws IOException {
    if (parser.currentToken() != JsonToken.VALUE_TRUE)
      expect(JsonToken.VALUE_FALSE, "true or false");
    return parser.currentToken() == JsonToken.VALUE_TRUE;
  }

  /** Reads a value of any type, represented as in {@link Json#parse}. */
  @Nullable Object any() throws IOException {
    return Json.read(parser);
  }

  void expectEnd() throws IOException {
    if (next() != null) throw error("expected the end of the input, found " + found());
  }

  private void expect(JsonToken token, String expected) throws IOException {
    if (parser.currentToken() != token) throw error("expected " + expected + ", found " + found());
  }

  private String found() throws IOException {
    return switch (parser.currentToken()) {
      case null -> "the end of the input";
      case START_OBJECT, END_OBJECT -> "an object";
      case START_ARRAY, END_ARRAY -> "a list";
      case VALUE_STRING -> "the string \"" + parser.getText() + "\"";
      default -> String.valueOf(parser.getText());
    };
  }

  /** Returns a usage error located at the current token. */
  CommandFailure error(String message) {
    return error(currentPosition(), message);
  }

  CommandFailure error(Position position, String message) {
    return CommandFailure.of(
        ExitCode.USAGE,
        "USAGE",
        "%s:%d:%d: %s"
            .formatted(name, firstLine + position.line() - 1, position.column(), message));
  }

  @Override
  public void close() throws IOException {
    parser.close();
  }
}
