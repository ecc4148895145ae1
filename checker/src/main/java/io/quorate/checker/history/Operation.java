package io.quorate.checker.history;

import io.quorate.history.OperationKind;
import io.quorate.history.Version;
import io.quorate.json.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An invocation and what became of it. Values are strings, longs, doubles, booleans, lists, maps
 * and null, as in JSON.
 *
 * @param source the file that it stands in
 * @param f what was asked: an {@link OperationKind}, or something that no checker knows
 * @param key null where the operation is not on one key
 * @param argument the value of the invocation
 * @param result the value of the completion; the invocation's where that has none
 * @param invokedAt ns, on the clock that all sources share
 * @param returnedAt ns; {@link Long#MAX_VALUE} when the outcome is INFO
 * @param invokeLine from 1
 * @param returnLine 0 when the history ends before it does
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
    Details details) {
  public boolean ok() {
    return outcome == Outcome.OK;
  }

  /** Whether it returned before the other was invoked; at the same instant is not before. */
  public boolean precedes(Operation other) {
    return returnedAt < other.invokedAt;
  }

  public @Nullable Version version() {
    return details.version();
  }

  /** Whose guarantees hold for it: its session, or else its process. */
  public String session() {
    var named = details.session();
    return named != null ? named : source + "#" + process;
  }

  /** Whether it writes a register, or may have. */
  public boolean mutates() {
    return outcome != Outcome.FAIL
        && (f.equals(OperationKind.WRITE)
            || f.equals(OperationKind.CAS)
            || f.equals(OperationKind.DELETE));
  }

  /** What a register holds after it. Only of one that {@link #mutates}. */
  public @Nullable Object written() {
    if (f.equals(OperationKind.DELETE)) {
      return null;
    }
    return f.equals(OperationKind.CAS) && argument instanceof List<?> pair ? pair.get(1) : argument;
  }

  /** For people: {@code write "a" if version 2 (line 3, process 1)}. */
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
