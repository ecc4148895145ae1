package io.quorate.cli.data;

import io.quorate.client.Bytes;
import io.quorate.client.KeyValue;
import io.quorate.json.Json;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;

/** The options that select the encoding of keys and values, in both arguments and output. */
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

  /**
   * Adds the key to a JSON object. The field is named {@code "key"} for UTF-8 text, and {@code
   * "key_hex"} or {@code "key_base64"} if that encoding was requested. A key that is not valid
   * UTF-8 is encoded as base64 by default.
   */
  Json.Fields addKey(Json.Fields fields, Bytes key) {
    add(fields, "key", keyEncoding(), key);
    return fields;
  }

  /**
   * Adds the value to a JSON object as {@code "value"}, {@code "value_hex"} or {@code
   * "value_base64"}, depending on the encoding. Also adds an {@code "encoding"} field.
   */
  Json.Fields addValue(Json.Fields fields, Bytes value) {
    return fields.add("encoding", add(fields, "value", valueEncoding(), value).jsonName);
  }

  private static ByteEncoding add(
      Json.Fields fields, String name, ByteEncoding requested, Bytes bytes) {
    var text =
        requested == ByteEncoding.TEXT
            ? ByteEncoding.decodeUtf8(bytes)
            : java.util.Optional.<String>empty();
    if (text.isPresent()) {
      fields.add(name, text.get());
      return ByteEncoding.TEXT;
    }
    var encoding = requested == ByteEncoding.TEXT ? ByteEncoding.BASE64 : requested;
    fields.add(name + "_" + encoding.jsonName, encoding.encode(bytes));
    return encoding;
  }

  /**
   * Returns a key-value pair as JSON, including its version, revisions, lease, time to live, and
   * the log indexes at which it was created and last modified.
   */
  Json.Fields record(KeyValue kv, boolean keysOnly) {
    var fields = addKey(Json.fields(), kv.key());
    if (!keysOnly) addValue(fields, kv.value());
    return addMetadata(fields, kv);
  }

  static Json.Fields addMetadata(Json.Fields fields, KeyValue kv) {
    fields
        .add("version", kv.version())
        .add("lease", kv.leaseId().orElse(0))
        .add("revision", Long.toString(kv.revision()))
        .add("create_revision", Long.toString(kv.createRevision()));
    kv.ttl().ifPresent(ttl -> fields.add("ttl_ms", ttl.toMillis()));
    return fields;
  }
}
