package io.quorate.server.logging;

import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * One event in the log of a server.
 *
 * @param time the time in RFC 3339 format, in UTC and with milliseconds
 * @param level ERROR, WARN, INFO, DEBUG or TRACE
 * @param node the name of the node; null if the configuration could not be loaded
 * @param stackTrace the exception with its causes, or null if there is none
 */
public record LogEvent(
    String time,
    String level,
    String logger,
    String thread,
    @Nullable String node,
    String message,
    @Nullable String stackTrace) {

  /** Returns the event as a JSON object on one line, without a line terminator. */
  String toJson() {
    var json = new StringJoiner(",", "{", "}");
    add(json, "time", time);
    add(json, "level", level);
    add(json, "logger", logger);
    add(json, "thread", thread);
    add(json, "node", node);
    add(json, "message", message);
    add(json, "stack_trace", stackTrace);
    return json.toString();
  }

  private static void add(StringJoiner json, String name, @Nullable String value) {
    if (value != null) {
      json.add(Redactor.quote(name) + ":" + Redactor.quote(value));
    }
  }

  /** Returns the number of characters in the parts that vary in length. */
  int length() {
    return thread.length() + message.length() + (stackTrace == null ? 0 : stackTrace.length());
  }
}
