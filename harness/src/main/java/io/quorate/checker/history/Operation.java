package io.quorate.checker.history;

import io.quorate.history.OperationKind;
import io.quorate.history.Version;
import io.quorate.json.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An invocation paired with its completion. Values use the JSON types: strings, longs, doubles,
 * booleans, lists, maps and null.
 *
 * @param source the name of the file that contains the operation
 * @param f the function invoked: an {@link OperationKind}, or any other name, which the checkers
 *     ignore
 * @param key the key, or null if the operation does not apply to a single key
 * @param argument the value of the invocation
 * @param result the value of the completion, or of the invocation if the completion has none
 * @param invokedAt the invocation time in nanoseconds, on the clock that all sources share
 * @param returnedAt the completion time in nanoseconds, or {@link Long#MAX_VALUE} if the outcome is
 *     {@code INFO}
 * @param invokeLine the 1-based line number of the invocation
 * @param returnLine the line number of the completion, or 0 if the history has no completion
 */
public record Operation(
    String source,
    long process,
    String f,
    @Nullable String key,
    @Nullable Object argument,
    @Nullable Object result,
    Outcome outcome,
    long invokedAt,
    long returnedAt,
    long invokeLine,
    long returnLine,
    OperationDetails details) {
  public boolean ok() {
    return outcome == Outcome.OK;
  }

  /** Returns whether this operation completed strictly before {@code other} was invoked. */
  public boolean precedes(Operation other) {
    return returnedAt < other.invokedAt;
  }

  public @Nullable Version version() {
    return details.version();
  }

  /** Returns the operation's session name, or an identifier of its process if it has no session. */
  public String session() {
    var named = details.session();
    return named != null ? named : source + "#" + process;
  }

  /** Returns whether this operation wrote to a register or may have done so. */
  public boolean mutates() {
    return outcome != Outcome.FAIL
        && (f.equals(OperationKind.WRITE)
            || f.equals(OperationKind.CAS)
            || f.equals(OperationKind.DELETE));
  }

  /**
   * Returns the register's value after this operation. Meaningful only if {@link #mutates} returns
   * true.
   */
  public @Nullable Object written() {
    if (f.equals(OperationKind.DELETE)) {
      return null;
    }
    return f.equals(OperationKind.CAS) && argument instanceof List<?> pair ? pair.get(1) : argument;
  }

  /**
   * Returns a human-readable description, such as {@code write "a" if version 2 (line 3, process
   * 1)}.
   */
  public String describe() {
    var shown = ok() && f.equals(OperationKind.READ) ? result : argument;
    var text = shown == null && !f.equals(OperationKind.READ) ? "" : " " + Json.text(shown);
    if (text.length() > 120) {
      text = text.substring(0, 117) + "...";
    }
    var expected = details.expected();
    var condition = expected == null ? "" : " if version " + expected;
    return f + text + condition + " (line " + invokeLine + ", process " + process + ")";
  }
}
