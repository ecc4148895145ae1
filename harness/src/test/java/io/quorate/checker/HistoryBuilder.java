package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.checker.history.OperationDetails;
import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import io.quorate.history.Version;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds histories for tests. Each operation gets its own line number and process. */
final class HistoryBuilder {
  static final String KEY = "k";

  private final List<Operation> operations = new ArrayList<>();

  History history() {
    return History.of(operations);
  }

  HistoryBuilder read(long from, long to, @Nullable Object value) {
    return add(OperationKind.READ, null, value, Outcome.OK, from, to);
  }

  HistoryBuilder write(long from, long to, Object value) {
    return add(OperationKind.WRITE, value, value, Outcome.OK, from, to);
  }

  HistoryBuilder indeterminateWrite(long from, Object value) {
    return add(OperationKind.WRITE, value, value, Outcome.INFO, from, Long.MAX_VALUE);
  }

  HistoryBuilder failedWrite(long from, long to, Object value) {
    return add(OperationKind.WRITE, value, value, Outcome.FAIL, from, to);
  }

  HistoryBuilder cas(long from, long to, @Nullable Object expected, Object value) {
    var pair = Arrays.asList(expected, value);
    return add(OperationKind.CAS, pair, pair, Outcome.OK, from, to);
  }

  HistoryBuilder delete(long from, long to) {
    return add(OperationKind.DELETE, null, null, Outcome.OK, from, to);
  }

  HistoryBuilder add(
      String f,
      @Nullable Object argument,
      @Nullable Object result,
      Outcome outcome,
      long from,
      long to) {
    return on(KEY, f, argument, result, outcome, from, to);
  }

  HistoryBuilder on(
      @Nullable String key,
      String f,
      @Nullable Object argument,
      @Nullable Object result,
      Outcome outcome,
      long from,
      long to) {
    var line = operations.size() + 1;
    operations.add(
        new Operation(
            "test",
            line,
            f,
            key,
            argument,
            result,
            outcome,
            from,
            to,
            line,
            line,
            OperationDetails.NONE));
    return this;
  }

  /** Replaces the optional fields, such as the version, of the most recently added operation. */
  private HistoryBuilder with(OperationDetails details) {
    var last = operations.remove(operations.size() - 1);
    operations.add(
        new Operation(
            last.source(),
            last.process(),
            last.f(),
            last.key(),
            last.argument(),
            last.result(),
            last.outcome(),
            last.invokedAt(),
            last.returnedAt(),
            last.invokeLine(),
            last.returnLine(),
            details));
    return this;
  }

  private OperationDetails last() {
    return operations.get(operations.size() - 1).details();
  }

  HistoryBuilder version(long number) {
    return version(0, number);
  }

  HistoryBuilder version(long generation, long number) {
    return versions(new Version(generation, number), last().expected());
  }

  HistoryBuilder expecting(long generation, long number) {
    return versions(last().version(), new Version(generation, number));
  }

  HistoryBuilder expecting(long number) {
    return expecting(0, number);
  }

  private HistoryBuilder versions(@Nullable Version version, @Nullable Version expected) {
    var d = last();
    return with(
        new OperationDetails(
            version,
            expected,
            null,
            d.session(),
            d.consistency(),
            d.stalenessMs(),
            d.fence(),
            d.until(),
            d.index(),
            d.scan(),
            null));
  }

  HistoryBuilder session(String name, String consistency) {
    var d = last();
    return with(
        new OperationDetails(
            d.version(), null, null, name, consistency, null, null, null, null, null, null));
  }

  HistoryBuilder staleness(long ms) {
    var d = last();
    return with(
        new OperationDetails(
            d.version(), null, null, d.session(), "bounded", ms, null, null, null, null, null));
  }

  HistoryBuilder fenced(@Nullable Long fence, @Nullable Long until) {
    return with(
        new OperationDetails(null, null, null, null, null, null, fence, until, null, null, null));
  }

  HistoryBuilder page(String scan, long index) {
    return with(
        new OperationDetails(null, null, null, null, null, null, null, null, index, scan, null));
  }

  static List<String> kinds(CheckResult report) {
    return report.violations().stream().map(Violation::kind).sorted().toList();
  }
}
