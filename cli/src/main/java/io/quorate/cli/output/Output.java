package io.quorate.cli.output;

import io.quorate.cli.Terminal;
import io.quorate.json.Json;
import io.quorate.server.http.route.ApiJson;
import java.util.Locale;

/** Prints a command's result to stdout, either as human-readable text or as JSON, never both. */
public final class Output {
  /** The values that {@code -o} accepts. */
  public enum Format {
    TABLE,
    JSON;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final Terminal terminal;
  private final Format format;

  public Output(Terminal terminal, Format format) {
    this.terminal = terminal;
    this.format = format;
  }

  public boolean json() {
    return format == Format.JSON;
  }

  /** Prints a record or a message of the HTTP API on one line, as that API would send it. */
  public void response(Object value) {
    line(ApiJson.toText(value));
  }

  /** Prints {@link Json} values on one line, for a result that the HTTP API does not have. */
  public void document(Object value) {
    line(Json.text(value));
  }

  /** Prints text followed by a newline. */
  public void line(String text) {
    terminal.out().print(text + "\n");
    terminal.out().flush();
  }

  /** Prints bytes unchanged, without a newline. */
  public void raw(byte[] bytes) {
    terminal.out().writeBytes(bytes);
    terminal.out().flush();
  }

  /** Prints text without adding a newline. */
  public void text(String text) {
    terminal.out().print(text);
    terminal.out().flush();
  }

  /** Prints an informational message to stderr. Does nothing in JSON mode. */
  public void note(String message) {
    if (!json()) terminal.err().println(message);
  }
}
