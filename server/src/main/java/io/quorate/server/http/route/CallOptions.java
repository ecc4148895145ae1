package io.quorate.server.http.route;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.server.config.UnitParser;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The query parameters that the routes under {@code /v1} have in common.
 *
 * @param read the read options, or null for the node's default consistency level
 * @param concern the write concern, or null for the default
 * @param timeoutMs the time limit of the request, or 0 for the default
 */
public record CallOptions(@Nullable ReadOptions read, @Nullable Concern concern, int timeoutMs) {
  static final String CONSISTENCY = "consistency";
  static final String TOKEN = "token";
  static final String CONCERN = "concern";
  public static final String TIMEOUT_MS = "timeout_ms";

  /** The description of each parameter in the OpenAPI document. */
  public static final Map<String, String> DESCRIPTIONS =
      Map.of(
          CONSISTENCY,
          "the read consistency: linearizable (default), lease, session, at-least, eventual, or a"
              + " staleness bound such as bounded:500ms; a file-based replica defaults to eventual",
          TOKEN,
          "the token of an earlier write or read; the read sees at least that state",
          CONCERN,
          KvRequestExecutor.CONCERN,
          TIMEOUT_MS,
          "the time limit of the request in milliseconds; default: 5000");

  /**
   * Removes the common parameters of a kind of route from the query parameters, and parses them.
   *
   * @throws HttpException if a value is invalid
   */
  public static CallOptions extract(Route.Kind kind, Map<String, String> query) {
    Map<String, String> given = new HashMap<>(query);
    given.keySet().retainAll(kind.commonParameters());
    query.keySet().removeAll(given.keySet());
    String concern = given.get(CONCERN);
    String timeout = given.get(TIMEOUT_MS);
    int timeoutMs =
        timeout == null ? 0 : (int) JsonFields.parse(TIMEOUT_MS, timeout, 1, Integer.MAX_VALUE);
    return new CallOptions(
        readOptions(given.get(CONSISTENCY), given.get(TOKEN), timeoutMs),
        concern == null ? null : KvRequestExecutor.concern(concern),
        timeoutMs);
  }

  private static @Nullable ReadOptions readOptions(
      @Nullable String level, @Nullable String token, int timeoutMs) {
    if (level == null && token == null) {
      return null;
    }
    ReadOptions.Builder options = ReadOptions.newBuilder().setTimeoutMs(timeoutMs);
    if (token != null) {
      options.setToken(parseToken(token));
    }
    String[] parts = (level == null ? "at-least" : level).split(":", 2);
    switch (parts[0].toLowerCase(Locale.ROOT) + (parts.length == 2 ? ":" : "")) {
      case "linearizable" -> options.setConsistency(Consistency.LINEARIZABLE);
      case "lease" -> options.setConsistency(Consistency.LEASE);
      case "session" -> options.setConsistency(Consistency.SESSION);
      case "eventual" -> options.setConsistency(Consistency.EVENTUAL);
      case "at-least" -> options.setConsistency(Consistency.AT_LEAST);
      case "at-least:" ->
          options.setConsistency(Consistency.AT_LEAST).setToken(parseToken(parts[1]));
      case "bounded:" ->
          options.setConsistency(Consistency.BOUNDED).setMaxStalenessMs(stalenessMs(parts[1]));
      default ->
          throw HttpException.invalid(
              "\"consistency\" must be linearizable, lease, session, at-least, eventual or a bound"
                  + " such as bounded:500ms; found "
                  + level);
    }
    Consistency consistency = options.getConsistency();
    if (consistency == Consistency.AT_LEAST && !options.hasToken()) {
      throw HttpException.invalid("consistency at-least requires \"token\"");
    }
    if (token != null
        && consistency != Consistency.AT_LEAST
        && consistency != Consistency.SESSION) {
      throw HttpException.invalid(
          "\"token\" requires consistency session or at-least; found " + level);
    }
    return options.build();
  }

  private static int stalenessMs(String text) {
    long millis = UnitParser.parseDuration(text).orElse(Duration.ZERO).toMillis();
    if (millis < 1 || millis > Integer.MAX_VALUE) {
      throw HttpException.invalid(
          Limits.outOfRange("the staleness bound", "1ms", Integer.MAX_VALUE + "ms", text));
    }
    return (int) millis;
  }

  /** Formats a token in the same way as the Java client and the command line. */
  public static String formatToken(ConsistencyToken token) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(token.toByteArray());
  }

  public static ConsistencyToken parseToken(String text) {
    try {
      ConsistencyToken token = ConsistencyToken.parseFrom(Base64.getUrlDecoder().decode(text));
      if (token.getIndex() != 0 || token.getTerm() != 0) {
        return token;
      }
    } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
      // Fall through to the exception below, which quotes the invalid token.
    }
    throw HttpException.invalid(
        "invalid consistency token \"" + text + "\"; pass a token returned by a write or a read");
  }
}
