package io.quorate.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.CommandFailure;
import io.quorate.client.Bytes;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The formats that store one key-value pair per line. Every format round-trips arbitrary bytes. A
 * time to live is the field {@code ttl_ms} in JSONL, and a third column {@code ttl_ms=N} in TSV.
 * That column is labeled so that a value with an unescaped tab is not mistaken for it.
 */
enum LineFormat {
  /** {@code KEY<tab>VALUE}, with special characters escaped by {@link TsvEscaper}. */
  TSV {
    @Override
    KeyValueSource.Pair read(String file, long number, String line) {
      return cells(file, number, line, TsvEscaper::unescape);
    }

    @Override
    String write(Bytes key, Bytes value, Optional<Duration> ttl) {
      return TsvEscaper.escape(key) + "\t" + TsvEscaper.escape(value) + ttlColumn(ttl);
    }
  },

  /** {@code KEY<tab>VALUE}, with the key and the value encoded as base64. */
  TSV_BASE64 {
    @Override
    KeyValueSource.Pair read(String file, long number, String line) {
      return cells(file, number, line, ByteEncoding.BASE64::decode);
    }

    @Override
    String write(Bytes key, Bytes value, Optional<Duration> ttl) {
      return ByteEncoding.BASE64.encode(key)
          + "\t"
          + ByteEncoding.BASE64.encode(value)
          + ttlColumn(ttl);
    }
  },

  /**
   * {@code {"key":"…","value":"…"}}. Binary data uses the fields {@code key_base64} and {@code
   * value_base64} instead.
   */
  JSONL {
    @Override
    KeyValueSource.Pair read(String file, long number, String line) {
      try {
        var json = ApiJson.parse("a line", line.getBytes(UTF_8), JsonLine.class);
        var key = JsonFields.bytes("key", json.key, json.keyBase64);
        var value = JsonFields.bytes("value", json.value, json.valueBase64);
        var pair =
            new KeyValueSource.Pair(
                number,
                Bytes.copyOf(key.asReadOnlyByteBuffer()),
                Bytes.copyOf(value.asReadOnlyByteBuffer()));
        return json.ttlMs == null ? pair : pair.withTtlMs(json.ttlMs);
      } catch (HttpException | IllegalArgumentException e) {
        throw malformed(file, number, String.valueOf(e.getMessage()));
      }
    }

    @Override
    String write(Bytes key, Bytes value, Optional<Duration> ttl) {
      var keyBytes = ApiRecords.encode(key);
      var valueBytes = ApiRecords.encode(value);
      return ApiJson.toText(
          new JsonLine(
              JsonFields.text(keyBytes),
              JsonFields.base64(keyBytes),
              JsonFields.text(valueBytes),
              JsonFields.base64(valueBytes),
              ttl.map(Duration::toMillis).orElse(null)));
    }
  };

  record JsonLine(
      @Nullable String key,
      @Nullable String keyBase64,
      @Nullable String value,
      @Nullable String valueBase64,
      @Nullable Long ttlMs) {}

  private static final Pattern TTL_COLUMN = Pattern.compile("\tttl_ms=([0-9]{1,18})");

  /**
   * Parses one line.
   *
   * @throws CommandFailure if the line is malformed; the message includes the file and line number
   */
  abstract KeyValueSource.Pair read(String file, long number, String line);

  /** Formats a pair as one line, without a line terminator. */
  abstract String write(Bytes key, Bytes value, Optional<Duration> ttl);

  private static KeyValueSource.Pair cells(
      String file, long number, String line, Function<String, Bytes> cell) {
    var tab = line.indexOf('\t');
    if (tab < 0) throw malformed(file, number, "expected KEY, tab, VALUE; found no tab");
    var secondTab = line.indexOf('\t', tab + 1);
    var end = secondTab < 0 ? line.length() : secondTab;
    var ttl = TTL_COLUMN.matcher(line).region(end, line.length());
    if (secondTab >= 0 && !ttl.matches()) {
      throw malformed(
          file,
          number,
          "expected only ttl_ms=N after a second tab; escape tabs in keys and values as \\t");
    }
    try {
      var pair =
          new KeyValueSource.Pair(
              number, cell.apply(line.substring(0, tab)), cell.apply(line.substring(tab + 1, end)));
      return secondTab < 0 ? pair : pair.withTtlMs(Long.parseLong(ttl.group(1)));
    } catch (IllegalArgumentException e) {
      throw malformed(file, number, String.valueOf(e.getMessage()));
    }
  }

  private static String ttlColumn(Optional<Duration> ttl) {
    return ttl.map(remaining -> "\tttl_ms=" + remaining.toMillis()).orElse("");
  }

  static CommandFailure malformed(String file, long number, String message) {
    return CommandFailure.usage(file + ":" + number + ": " + message);
  }

  /** The values that {@code --format} accepts. */
  enum Name {
    TSV,
    JSONL
  }

  /** Returns the requested format, or infers it from the file name if {@code requested} is null. */
  static LineFormat of(String file, @Nullable Name requested, boolean base64) {
    var name =
        requested == null
            ? FileEncodings.uncompressedName(file)
            : "." + requested.name().toLowerCase(Locale.ROOT);
    if (name.endsWith(".jsonl") || name.endsWith(".ndjson")) return JSONL;
    return base64 ? TSV_BASE64 : TSV;
  }
}
