package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.BytesEncoder;
import io.quorate.history.OperationKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;

/**
 * Checks that the pages of a scan come from a single snapshot. Pages belong to the same scan if
 * they have the same source and {@code scan} field. All pages must be read at the same {@code
 * index}, and their keys must be strictly ascending across pages, or descending if the first page
 * was invoked with the value {@code "descending"}.
 */
public final class ScanSnapshotChecker implements Checker {
  @Override
  public String name() {
    return "scan-pages";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    var scans = new LinkedHashMap<List<String>, List<Operation>>();
    for (var page : history.operations(OperationKind.SCAN)) {
      var scan = page.details().scan();
      if (page.ok() && scan != null) {
        scans.computeIfAbsent(List.of(page.source(), scan), absent -> new ArrayList<>()).add(page);
      }
    }
    scans.values().forEach(pages -> check(pages, report));
    return report.build();
  }

  private static void check(List<Operation> pages, CheckResult.Builder report) {
    report.addChecked(pages.size());
    pages.sort(Comparator.comparingLong(Operation::invokedAt));
    var first = pages.get(0);
    var scan = first.details().scan();
    int order = "descending".equals(first.argument()) ? -1 : 1;
    var last = "";
    var lastPage = first;
    for (var page : pages) {
      if (!Objects.equals(page.details().index(), first.details().index())) {
        report.violation(
            new Violation(
                "scan-not-pinned",
                null,
                List.of(first, page),
                "the pages of scan %s on lines %d and %d were read at index %s and %s: the scan mixes two snapshots"
                    .formatted(
                        scan,
                        first.invokeLine(),
                        page.invokeLine(),
                        first.details().index(),
                        page.details().index())));
        return;
      }
      for (var element : page.result() instanceof List<?> keys ? keys : List.of()) {
        var key = String.valueOf(element);
        if (!last.isEmpty() && order * BytesEncoder.compare(last, key) >= 0) {
          report.violation(
              new Violation(
                  "scan-order",
                  key,
                  List.of(lastPage, page),
                  "scan %s returned %s after %s (line %d)"
                      .formatted(scan, key, last, page.invokeLine())));
          return;
        }
        last = key;
        lastPage = page;
      }
    }
  }
}
