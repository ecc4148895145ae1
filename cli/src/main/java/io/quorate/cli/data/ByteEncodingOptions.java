package io.quorate.cli.data;

import io.quorate.client.Bytes;
import io.quorate.client.KeyValue;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;

/** The options that select the encoding of keys and values, in arguments and in text output. */
final class ByteEncodingOptions {
  @ArgGroup private @Nullable ValueEncodingGroup valueGroup;
  @ArgGroup private @Nullable KeyEncodingGroup keyGroup;

  static final class ValueEncodingGroup {
    @Option(names = "--hex", description = "Reads and prints values as hexadecimal.")
    private boolean hex;

    @Option(names = "--base64", description = "Reads and prints values as base64.")
    private boolean base64;

    ByteEncoding encoding() {
      return base64 ? ByteEncoding.BASE64 : hex ? ByteEncoding.HEX : ByteEncoding.TEXT;
    }
  }

  static final class KeyEncodingGroup {
    @Option(names = "--key-hex", description = "Reads and prints keys as hexadecimal.")
    private boolean hex;

    @Option(names = "--key-base64", description = "Reads and prints keys as base64.")
    private boolean base64;

    ByteEncoding encoding() {
      return base64 ? ByteEncoding.BASE64 : hex ? ByteEncoding.HEX : ByteEncoding.TEXT;
    }
  }

  ByteEncoding valueEncoding() {
    return valueGroup == null ? ByteEncoding.TEXT : valueGroup.encoding();
  }

  ByteEncoding keyEncoding() {
    return keyGroup == null ? ByteEncoding.TEXT : keyGroup.encoding();
  }

  Bytes key(String text) {
    return keyEncoding().decode(text);
  }

  Bytes value(String text) {
    return valueEncoding().decode(text);
  }

  /**
   * Formats a pair as {@code key<tab>value}, encoded so that neither part contains a tab or a line
   * break.
   */
  String line(KeyValue kv) {
    return cell(keyEncoding(), kv.key()) + "\t" + cell(valueEncoding(), kv.value());
  }

  String keyLine(Bytes key) {
    return cell(keyEncoding(), key);
  }

  String valueLine(Bytes value) {
    return cell(valueEncoding(), value);
  }

  private static String cell(ByteEncoding encoding, Bytes bytes) {
    return encoding == ByteEncoding.TEXT ? TsvEscaper.escape(bytes) : encoding.encode(bytes);
  }
}
