package io.quorate.cli.data;

import com.google.protobuf.ByteString;
import io.quorate.client.Bytes;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Escapes and unescapes TSV cells. Backslash, tab, line feed and carriage return become {@code \\
 * \t \n \r}; other control characters and bytes that are not valid UTF-8 become {@code \xNN}. Any
 * byte string round-trips unchanged.
 */
public final class TsvEscaper {
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}\u0080-\u009f&&[^\n\t]]");

  private TsvEscaper() {}

  public static String escape(Bytes bytes) {
    var text = ByteEncoding.decodeUtf8(bytes);
    return text.map(TsvEscaper::escapeText).orElseGet(() -> escapeBytes(bytes));
  }

  static String escape(ByteString bytes) {
    return escape(Bytes.of(bytes.toByteArray()));
  }

  private static String escapeText(String text) {
    return escapeControls(
        text.replace("\\", "\\\\").replace("\t", "\\t").replace("\n", "\\n").replace("\r", "\\r"));
  }

  /**
   * Escapes control characters so that the text is safe to print on a terminal. Line feeds and tabs
   * are preserved.
   */
  static String escapeControls(String text) {
    return CONTROL
        .matcher(text)
        .replaceAll(match -> {
          var escaped = new StringBuilder();
          for (var b : match.group().getBytes(StandardCharsets.UTF_8))
            escaped.append("\\\\x").append(HexFormat.of().toHexDigits(b));
          return escaped.toString();
        });
  }

  private static String escapeBytes(Bytes bytes) {
    var escaped = new StringBuilder();
    for (var b : bytes.toByteArray()) {
      if (b >= 0x20 && b < 0x7F && b != '\\') escaped.append((char) b);
      else escaped.append("\\x").append(HexFormat.of().toHexDigits(b));
    }
    return escaped.toString();
  }

  /**
   * Converts an escaped cell back to bytes.
   *
   * @throws IllegalArgumentException if the cell contains an invalid escape sequence
   */
  static Bytes unescape(String cell) {
    if (cell.indexOf('\\') < 0) return Bytes.utf8(cell);
    var bytes = new ByteArrayOutputStream(cell.length());
    var plainFrom = 0;
    for (var index = cell.indexOf('\\'); index >= 0; index = cell.indexOf('\\', plainFrom)) {
      bytes.writeBytes(cell.substring(plainFrom, index).getBytes(StandardCharsets.UTF_8));
      bytes.write(escaped(cell, index));
      plainFrom = index + (cell.charAt(index + 1) == 'x' ? 4 : 2);
    }
    bytes.writeBytes(cell.substring(plainFrom).getBytes(StandardCharsets.UTF_8));
    return Bytes.of(bytes.toByteArray());
  }

  private static int escaped(String cell, int index) {
    return switch (index + 1 < cell.length() ? cell.charAt(index + 1) : ' ') {
      case '\\' -> '\\';
      case 't' -> '\t';
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 'x' -> hexByte(cell, index);
      default ->
          throw new IllegalArgumentException(
              "'"
                  + cell.substring(index, Math.min(index + 2, cell.length()))
                  + "' is not a valid escape sequence; use one of \\\\ \\t \\n \\r \\xNN");
    };
  }

  private static int hexByte(String cell, int index) {
    if (index + 4 <= cell.length()) {
      try {
        return HexFormat.fromHexDigits(cell, index + 2, index + 4);
      } catch (NumberFormatException e) {
        // The escape sequence has invalid digits. Fall through to the exception below, which
        // reports this.
      }
    }
    throw new IllegalArgumentException("\\x needs two hexadecimal digits");
  }
}
