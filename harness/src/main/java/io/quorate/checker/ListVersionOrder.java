package io.quorate.checker;

import io.quorate.checker.AppendTransaction.Element;
import io.quorate.checker.AppendTransaction.Read;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Infers the version order of each list from its reads. The longest read of a key defines the
 * order, and every other read must be a prefix of it. Reports aborted reads, intermediate reads,
 * unknown or duplicate elements, and incompatible orders.
 */
final class ListVersionOrder {
  private record ObservedList(AppendTransaction reader, List<?> elements) {}

  final Map<Element, AppendTransaction> writers = new HashMap<>();
  private final Map<String, ObservedList> longest = new LinkedHashMap<>();
  private final List<AppendTransaction> transactions;
  private final CheckResult.Builder report;

  ListVersionOrder(List<AppendTransaction> transactions, CheckResult.Builder report) {
    this.transactions = transactions;
    this.report = report;
    transactions.forEach(this::addWriter);
    transactions.forEach(this::checkReads);
  }

  /** Returns the elements of the key's list in order, as far as they were observed. */
  List<?> order(String key) {
    var seen = longest.get(key);
    return seen == null ? List.of() : seen.elements();
  }

  private void addWriter(AppendTransaction transaction) {
    transaction.appends.forEach((key, values) -> {
      for (var value : values) {
        var other = writers.putIfAbsent(new Element(key, value), transaction);
        if (other != null) {
          report.unknown(
              "%s and %s both append %s to %s: elements must be unique to be checked"
                  .formatted(other.describe(), transaction.describe(), value, key));
        }
      }
    });
  }

  private void checkReads(AppendTransaction transaction) {
    if (transaction.internalAnomaly != null) {
      violation(
          "internal",
          "",
          transaction,
          transaction,
          transaction.describe() + " is internally inconsistent: " + transaction.internalAnomaly);
    }
    for (var read : transaction.reads) {
      checkElements(transaction, read);
      var before = longest.get(read.key());
      if (before == null) {
        longest.put(read.key(), new ObservedList(transaction, read.elements()));
        continue;
      }
      var isLonger = read.elements().size() > before.elements().size();
      var longer = isLonger ? read.elements() : before.elements();
      var shorter = isLonger ? before.elements() : read.elements();
      if (!longer.subList(0, shorter.size()).equals(shorter)) {
        violation(
            "incompatible-order",
            read.key(),
            before.reader(),
            transaction,
            "%s and %s read %s in incompatible orders: neither list is a prefix of the other"
                .formatted(before.reader().describe(), transaction.describe(), read.key()));
      } else if (isLonger) {
        longest.put(read.key(), new ObservedList(transaction, read.elements()));
      }
    }
  }

  private void checkElements(AppendTransaction reader, Read read) {
    var known = new HashSet<Object>();
    for (var value : read.elements()) {
      if (value == null) {
        continue;
      }
      var writer = writers.get(new Element(read.key(), value));
      if (!known.add(value)) {
        violation(
            "duplicate-application",
            read.key(),
            writer == null ? reader : writer,
            reader,
            reader.describe()
                + " found "
                + value
                + " twice in "
                + read.key()
                + ", which was appended once");
      } else if (writer == null) {
        violation(
            "never-written",
            read.key(),
            reader,
            reader,
            reader.describe()
                + " found "
                + value
                + " in "
                + read.key()
                + ", but no transaction appended it");
      } else if (writer.failed()) {
        violation(
            "G1a",
            read.key(),
            writer,
            reader,
            "%s found %s in %s, although %s had failed (aborted read)"
                .formatted(reader.describe(), value, read.key(), writer.describe()));
      }
    }
    checkIntermediate(reader, read);
  }

  private void checkIntermediate(AppendTransaction reader, Read read) {
    if (read.elements().isEmpty()) {
      return;
    }
    var last = read.elements().get(read.elements().size() - 1);
    var writer = last == null ? null : writers.get(new Element(read.key(), last));
    if (writer == null || writer == reader) {
      return;
    }
    var values = writer.appends.getOrDefault(read.key(), List.of());
    if (!values.get(values.size() - 1).equals(last)) {
      violation(
          "G1b",
          read.key(),
          writer,
          reader,
          "%s read %s in the middle of %s (intermediate read)"
              .formatted(reader.describe(), read.key(), writer.describe()));
    }
  }

  private void violation(
      String kind, String key, AppendTransaction one, AppendTransaction other, String explanation) {
    report.violation(
        new Violation(
            kind,
            key.isEmpty() ? null : key,
            one == other ? List.of(one.operation) : List.of(one.operation, other.operation),
            explanation));
  }

  List<AppendTransaction> transactions() {
    return transactions;
  }
}
