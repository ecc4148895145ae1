package io.quorate.checker.history;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.quorate.history.OperationKind;
import io.quorate.history.Version;
import io.quorate.json.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One parsed line of a history. Parsing validates that the required fields are present and have the
 * correct types.
 */
record HistoryEvent(
    long line,
    long process,
    String type,
    String f,
    @Nullable String key,
    boolean hasValue,
    @Nullable Object value,
    long time,
    OperationDetails details) {

  /** Signals an invalid line. The message does not include the line number. */
  static final class MalformedLineException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedLineException(String message) {
      super(message);
    }
  }

  private static final List<String> TYPES = List.of("invoke", "ok", "fail", "info");
  private static final List<String> SINGLE_KEY_OPERATIONS =
      List.of(
          OperationKind.READ,
          OperationKind.WRITE,
          OperationKind.CAS,
          OperationKind.DELETE,
          OperationKind.ADD,
          OperationKind.ACQUIRE,
          OperationKind.RELEASE);

  static HistoryEvent parse(String text, long line) throws MalformedLineException {
    Object parsed;
    try {
      parsed = Json.parse(text);
    } catch (JsonProcessingException e) {
      throw new MalformedLineException(
          "not JSON, column " + e.getLocation().getColumnNr() + ": " + Json.reason(e));
    }
    if (!(parsed instanceof Map<?, ?> fields)) {
      throw new MalformedLineException("expected a JSON object, found " + abbreviate(parsed));
    }
    var type = text(fields, "type");
    if (!TYPES.contains(type)) {
      throw new MalformedLineException(
          "\"type\" must be invoke, ok, fail or info; found " + abbreviate(type));
    }
    var f = text(fields, "f");
    var key = fields.get("key");
    if (key != null && !(key instanceof String)) {
      throw new MalformedLineException(
          "\"key\" must be a string or null; found " + abbreviate(key));
    }
    if (key == null && SINGLE_KEY_OPERATIONS.contains(f)) {
      throw new MalformedLineException("a " + f + " needs a \"key\"");
    }
    var event =
        new HistoryEvent(
            line,
            requiredLong(fields, "process"),
            type.intern(),
            f.intern(),
            (String) key,
            fields.containsKey("value"),
            fields.get("value"),
            requiredLong(fields, "time"),
            details(fields));
    event.checkValue();
    return event;
  }

  private void checkValue() throws MalformedLineException {
    var invoked = type.equals("invoke");
    if (f.equals(OperationKind.CAS) && (invoked || value != null)) {
      require(
          value instanceof List<?> pair && pair.size() == 2,
          "the value of a cas must be [from,to]");
    } else if (f.equals(OperationKind.DELETE_RANGE) && (invoked || value != null)) {
      require(
          value instanceof List<?> pair
              && pair.size() == 2
              && pair.stream().allMatch(String.class::isInstance),
          "the value of a delete_range must be [start,end]");
    } else if (f.equals(OperationKind.WRITE) && invoked) {
      require(hasValue, "a write needs a \"value\"");
    } else if (f.equals(OperationKind.READ) && type.equals("ok")) {
      require(hasValue, "a successful read needs the \"value\" that was read");
    } else if (f.equals(OperationKind.ADD) && invoked) {
      require(value instanceof Long, "the value of an add must be an integer");
    } else if (f.equals(OperationKind.BALANCES) && type.equals("ok")) {
      require(
          value instanceof Map<?, ?> map && map.values().stream().allMatch(Long.class::isInstance),
          "balances must be an object with integer values");
    } else if (f.equals(OperationKind.SCAN) && type.equals("ok")) {
      require(
          value instanceof List<?> keys && keys.stream().allMatch(String.class::isInstance),
          "a scan page must be a list of keys");
    } else if (f.equals(OperationKind.COMMIT) && invoked) {
      require(
          value instanceof List<?> list && list.stream().allMatch(HistoryEvent::isChange),
          "the value of a commit must be a list of [key,value]");
    } else if (f.equals(OperationKind.WATCH) && type.equals("ok")) {
      require(
          value instanceof List<?> list && list.stream().allMatch(HistoryEvent::isWatchEvent),
          "a watch batch must be a list of [revision,key,value,last]");
    } else if (f.equals(OperationKind.TXN) && (invoked || value != null)) {
      require(
          value instanceof List<?> list && list.stream().allMatch(HistoryEvent::isMicroOperation),
          "a txn must be a list of [\"append\",key,value] and [\"r\",key,list or null]");
    }
  }

  private static boolean isChange(@Nullable Object element) {
    return element instanceof List<?> pair && pair.size() == 2 && pair.get(0) instanceof String;
  }

  private static boolean isWatchEvent(@Nullable Object element) {
    return element instanceof List<?> event
        && event.size() == 4
        && event.get(0) instanceof Long
        && event.get(1) instanceof String
        && event.get(3) instanceof Boolean;
  }

  private static boolean isMicroOperation(@Nullable Object element) {
    if (!(element instanceof List<?> micro) || micro.size() != 3 || micro.get(1) == null) {
      return false;
    }
    var value = micro.get(2);
    return "append".equals(micro.get(0))
        ? value != null
        : "r".equals(micro.get(0)) && (value == null || value instanceof List<?>);
  }

  private static OperationDetails details(Map<?, ?> fields) throws MalformedLineException {
    var details =
        new OperationDetails(
            version(fields, "version"),
            expected(fields),
            internedText(fields, "node"),
            internedText(fields, "session"),
            internedText(fields, "consistency"),
            optionalLong(fields, "staleness_ms"),
            optionalLong(fields, "fence"),
            optionalLong(fields, "until"),
            optionalLong(fields, "index"),
            optionalText(fields, "scan"),
            optionalLong(fields, "attempts"));
    return details.equals(OperationDetails.NONE) ? OperationDetails.NONE : details;
  }

  private static @Nullable Version version(Map<?, ?> fields, String name)
      throws MalformedLineException {
    var found = fields.get(name);
    if (found == null) {
      return null;
    }
    if (found instanceof Long number) {
      return new Version(0, number);
    }
    if (found instanceof List<?> pair
        && pair.size() == 2
        && pair.get(0) instanceof Long generation
        && pair.get(1) instanceof Long number) {
      return new Version(generation, number);
    }
    throw new MalformedLineException(
        "\"" + name + "\" must be an integer or [generation,number]; found " + abbreviate(found));
  }

  private static @Nullable Version expected(Map<?, ?> fields) throws MalformedLineException {
    var expected = version(fields, "expected");
    if (expected != null
        && (expected.generation() < 0
            || expected.number() < 0
            || expected.generation() + expected.number() == 0)) {
      throw new MalformedLineException(
          "\"expected\" must be at least 1 (use a cas from null to expect an absent key); found "
              + expected);
    }
    return expected;
  }

  private static String text(Map<?, ?> fields, String name) throws MalformedLineException {
    var found = optionalText(fields, name);
    if (found == null) {
      throw new MalformedLineException("the field \"" + name + "\" is missing");
    }
    return found;
  }

  private static long requiredLong(Map<?, ?> fields, String name) throws MalformedLineException {
    var found = optionalLong(fields, name);
    if (found == null) {
      throw new MalformedLineException("the field \"" + name + "\" is missing");
    }
    return found;
  }

  private static @Nullable String optionalText(Map<?, ?> fields, String name)
      throws MalformedLineException {
    var found = fields.get(name);
    if (found == null || found instanceof String) {
      return (String) found;
    }
    throw new MalformedLineException(
        "\"" + name + "\" must be a string; found " + abbreviate(found));
  }

  /** Returns an optional string field, interned because the field has few distinct values. */
  private static @Nullable String internedText(Map<?, ?> fields, String name)
      throws MalformedLineException {
    var found = optionalText(fields, name);
    return found == null ? null : found.intern();
  }

  private static @Nullable Long optionalLong(Map<?, ?> fields, String name)
      throws MalformedLineException {
    var found = fields.get(name);
    if (found == null || found instanceof Long) {
      return (Long) found;
    }
    throw new MalformedLineException(
        "\"" + name + "\" must be an integer; found " + abbreviate(found));
  }

  private static void require(boolean condition, String message) throws MalformedLineException {
    if (!condition) {
      throw new MalformedLineException(message);
    }
  }

  private static String abbreviate(@Nullable Object value) {
    var text = Json.text(value);
    return text.length() > 60 ? text.substring(0, 57) + "..." : text;
  }
}
