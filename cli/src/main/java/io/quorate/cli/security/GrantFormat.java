package io.quorate.cli.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.Bytes;
import io.quorate.client.Grant;
import io.quorate.json.Json;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Formats grants for output. */
final class GrantFormat {
  private GrantFormat() {}

  /** Returns text such as {@code read on prefix "app/", admin on the cluster}. */
  static String text(List<Grant> grants) {
    return grants.stream()
        .map(grant -> permission(grant) + " on " + resource(grant))
        .collect(Collectors.joining(", "));
  }

  static String permission(Grant grant) {
    return grant.permission().name().toLowerCase(Locale.ROOT);
  }

  static String resource(Grant grant) {
    return switch (grant) {
      case Grant.Keys(var _, var prefix) when prefix.toByteArray().length == 0 -> "all keys";
      case Grant.Keys(var _, var prefix) ->
          isText(prefix)
              ? "prefix " + Json.text(prefix.utf8())
              : "prefix 0x" + HexFormat.of().formatHex(prefix.toByteArray());
      case Grant.Collections collections -> "collection " + collections.pattern();
      case Grant.Cluster _ -> "the cluster";
    };
  }

  private static boolean isText(Bytes bytes) {
    return Bytes.utf8(new String(bytes.toByteArray(), UTF_8)).equals(bytes);
  }
}
