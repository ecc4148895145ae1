package io.quorate.checker.history;

import io.quorate.json.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a recorded history line by line and pairs each invocation with its completion. Keeps only
 * the last line of each process and one copy of each value in memory.
 */
public final class HistoryReader {
  /** The maximum number of distinct keys and values to deduplicate. */
  private static final int MAX_INTERNED = 1_000_000;

  private final String source;
  private final Consumer<Operation> operations;
  private final Map<Long, HistoryEvent> pending = new HashMap<>();
  private final Map<Long, HistoryEvent> latest = new HashMap<>();
  private final Map<Object, Object> interned = new HashMap<>();

  private HistoryReader(String source, Consumer<Operation> operations) {
    this.source = source;
    this.operations = operations;
  }

  /**
   * Passes the operations in a file to a consumer in completion order. Operations that never
   * completed come last, with outcome {@code INFO}.
   *
   * @throws MalformedHistoryException if a line is invalid
   */
  public static void read(Path file, Consumer<Operation> operations) throws IOException {
    try (var in = Files.newInputStream(file)) {
      read(in, file.toString(), operations);
    }
  }

  /**
   * Reads operations from a stream, like {@link #read(Path, Consumer)}. Does not close the stream.
   * {@code source} identifies the stream in error messages.
   */
  public static void read(InputStream in, String source, Consumer<Operation> operations)
      throws IOException {
    new HistoryReader(source, operations).run(new Utf8LineReader(in, source));
  }

  private void run(Utf8LineReader lines) throws IOException {
    for (var text = lines.next(); text != null; text = lines.next()) {
      if (text.isBlank()) {
        continue;
      }
      try {
        accept(HistoryEvent.parse(text, lines.number()));
      } catch (HistoryEvent.MalformedLineException e) {
        var hint =
            lines.isTerminated()
                ? ""
                : "; the last line is unterminated: if the program was killed, remove it";
        throw new MalformedHistoryException(source, lines.number(), e.getMessage() + hint);
      }
    }
    pending.values().stream()
        .sorted(Comparator.comparingLong(HistoryEvent::line))
        .forEach(invoked -> operations.accept(operation(invoked, null)));
  }

  private void accept(HistoryEvent event) throws HistoryEvent.MalformedLineException {
    var before = latest.put(event.process(), event);
    if (before != null && event.time() < before.time()) {
      throw new HistoryEvent.MalformedLineException(
          "time goes backwards for process %d: %d after %d on line %d"
              .formatted(event.process(), event.time(), before.time(), before.line()));
    }
    if (event.type().equals("invoke")) {
      var unfinished = pending.putIfAbsent(event.process(), event);
      if (unfinished != null) {
        throw new HistoryEvent.MalformedLineException(
            "process %d invokes a %s while its %s on line %d is pending; a process can have only one pending operation"
                .formatted(event.process(), event.f(), unfinished.f(), unfinished.line()));
      }
      return;
    }
    var invoked = pending.remove(event.process());
    if (invoked == null) {
      throw new HistoryEvent.MalformedLineException(
          "%s without an invoke: process %d has no pending operation"
              .formatted(event.type(), event.process()));
    }
    if (!invoked.f().equals(event.f())
        || (event.key() != null && !event.key().equals(invoked.key()))) {
      throw new HistoryEvent.MalformedLineException(
          "process %d completes %s %s, but invoked %s %s on line %d"
              .formatted(
                  event.process(),
                  event.f(),
                  Json.text(event.key()),
                  invoked.f(),
                  Json.text(invoked.key()),
                  invoked.line()));
    }
    operations.accept(operation(invoked, event));
  }

  private Operation operation(HistoryEvent invoked, @Nullable HistoryEvent completed) {
    var outcome =
        completed == null || completed.type().equals("info")
            ? Outcome.INFO
            : completed.type().equals("ok") ? Outcome.OK : Outcome.FAIL;
    var argument = intern(invoked.value());
    return new Operation(
        source,
        invoked.process(),
        invoked.f(),
        (String) intern(invoked.key()),
        argument,
        completed != null && completed.hasValue() ? intern(completed.value()) : argument,
        outcome,
        invoked.time(),
        completed == null || outcome == Outcome.INFO ? Long.MAX_VALUE : completed.time(),
        invoked.line(),
        completed == null ? 0 : completed.line(),
        completed == null ? invoked.details() : merged(invoked.details(), completed.details()));
  }

  private @Nullable Object intern(@Nullable Object value) {
    if (value == null) {
      return null;
    }
    var known = interned.get(value);
    if (known != null) {
      return known;
    }
    if (interned.size() < MAX_INTERNED) {
      interned.put(value, value);
    }
    return value;
  }

  /**
   * Merges the details of an invocation and its completion. The completion's fields take
   * precedence.
   */
  private static OperationDetails merged(OperationDetails invocation, OperationDetails completion) {
    if (invocation.equals(OperationDetails.NONE) || invocation.equals(completion)) {
      return completion;
    }
    return new OperationDetails(
        or(completion.version(), invocation.version()),
        or(completion.expected(), invocation.expected()),
        or(completion.node(), invocation.node()),
        or(completion.session(), invocation.session()),
        or(completion.consistency(), invocation.consistency()),
        or(completion.stalenessMs(), invocation.stalenessMs()),
        or(completion.fence(), invocation.fence()),
        or(completion.until(), invocation.until()),
        or(completion.index(), invocation.index()),
        or(completion.scan(), invocation.scan()),
        or(completion.attempts(), invocation.attempts()));
  }

  private static <T> @Nullable T or(@Nullable T first, @Nullable T second) {
    return first != null ? first : second;
  }
}
