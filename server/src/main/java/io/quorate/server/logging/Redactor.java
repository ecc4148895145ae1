package io.quorate.server.logging;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.common.base.CharMatcher;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes secrets and user data from the text in a debug bundle. It hides:
 *
 * <ul>
 *   <li>text in double quotes, which is how messages cite keys, document IDs and field names;
 *   <li>the messages of exceptions that may repeat their input, such as that of a parser;
 *   <li>the user information, path and query of HTTP URLs;
 *   <li>anything that has the form of a bearer token, an AWS access key ID or a backup key.
 * </ul>
 */
public final class Redactor {
  private static final String HIDDEN = "(hidden)";
  private static final int MAX_CAUSES = 10;

  /** Matches the exceptions whose messages describe the network, files or Quorate's own state. */
  private static final Pattern SAFE_EXCEPTION =
      Pattern.compile(
          "(io\\.(quorate|grpc)|org\\.(apache\\.ratis|rocksdb)|software\\.amazon"
              + "|java\\.(io|nio|security)|javax\\.net)\\..*"
              + "|java\\.net\\.(?!URI|Malformed).*"
              + "|java\\.util\\.concurrent\\.(Completion|Execution|Timeout)Exception"
              + "|java\\.lang\\.(NullPointerException|ClassCastException|OutOfMemoryError"
              + "|NoClassDefFoundError|UnsatisfiedLinkError)");

  /** Matches the start of {@link Throwable#toString}. Group 1 is the class name. */
  private static final Pattern EXCEPTION =
      Pattern.compile("(?<![\\w.$])([a-z]+\\.[\\w.$]+(?:Exception|Error)): ");

  private static final Pattern URL = Pattern.compile("(?i)(https?)?://(\\S+)");
  private static final CharMatcher END_OF_AUTHORITY = CharMatcher.anyOf("/?#");

  /** The SHA-256 in the name of a repository's file looks like a backup key, but is kept. */
  private static final Pattern CREDENTIAL =
      Pattern.compile(
          "qt_\\p{XDigit}{16}_[\\w-]+|\\bA[KS]IA[A-Z0-9]{16}\\b"
              + "|(?<![\\w.]|objects/)\\p{XDigit}{64}\\b");

  private Redactor() {}

  /** Returns a text as a JSON string. Use this to cite user data in a message. */
  public static String quote(String text) {
    return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
  }

  /** Returns one message with its sensitive parts replaced by {@code (hidden)}. */
  public static String redact(String message) {
    String text = hideExceptionMessage(hideQuoted(message));
    text = URL.matcher(text).replaceAll(url -> Matcher.quoteReplacement(redactUrl(url)));
    return CREDENTIAL.matcher(text).replaceAll(HIDDEN);
  }

  /** Returns the stack traces of an exception and its causes, with redacted messages. */
  static String stackTrace(Throwable failure) {
    var text = new StringBuilder();
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
      String type = cause.getClass().getName();
      text.append(depth == 0 ? "" : "Caused by: ").append(type);
      String message = cause.getMessage();
      if (message != null) {
        text.append(": ").append(SAFE_EXCEPTION.matcher(type).matches() ? redact(message) : HIDDEN);
      }
      text.append('\n');
      for (StackTraceElement frame : cause.getStackTrace()) {
        text.append("\tat ").append(frame).append('\n');
      }
      cause = cause.getCause();
    }
    return text.toString();
  }

  /**
   * Hides everything from the first quote to the last, because quoted text may itself contain
   * quotes. If the quotes are unbalanced, the message may have been truncated, so the rest of it is
   * hidden too.
   */
  private static String hideQuoted(String text) {
    int first = text.indexOf('"');
    if (first < 0) {
      return text;
    }
    boolean balanced = CharMatcher.is('"').countIn(text) % 2 == 0;
    String rest = balanced ? text.substring(text.lastIndexOf('"') + 1) : "";
    return text.substring(0, first) + '"' + HIDDEN + '"' + rest;
  }

  private static String hideExceptionMessage(String text) {
    Matcher exception = EXCEPTION.matcher(text);
    while (exception.find()) {
      if (!SAFE_EXCEPTION.matcher(exception.group(1)).matches()) {
        return text.substring(0, exception.end()) + HIDDEN;
      }
    }
    return text;
  }

  private static String redactUrl(MatchResult url) {
    String scheme = url.group(1);
    String rest = url.group(2);
    if (rest.contains("@")) {
      return (scheme == null ? "" : scheme) + "://" + HIDDEN;
    }
    int end = END_OF_AUTHORITY.indexIn(rest);
    return scheme == null || end < 0
        ? url.group()
        : scheme + "://" + rest.substring(0, end) + "/" + HIDDEN;
  }
}
