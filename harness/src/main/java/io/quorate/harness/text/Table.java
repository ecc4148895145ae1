package io.quorate.harness.text;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Formats a header and rows as aligned columns, separated by two spaces and without trailing
 * whitespace.
 */
public final class Table {
  private final List<List<String>> rows = new ArrayList<>();

  public Table(String... heading) {
    rows.add(List.of(heading));
  }

  public Table row(Object... cells) {
    var row = new ArrayList<String>();
    for (var cell : cells) row.add(String.valueOf(cell));
    rows.add(row);
    return this;
  }

  /** Returns the formatted table, with a line feed after each row. */
  @Override
  public String toString() {
    var text = new StringBuilder();
    var widths = IntStream.range(0, rows.getFirst().size()).map(this::width).toArray();
    for (var row : rows) {
      var line = new StringBuilder();
      for (var column = 0; column < row.size(); column++) {
        var cell = row.get(column);
        line.append(cell).repeat(' ', widths[column] - cell.length() + 2);
      }
      text.append(line.toString().stripTrailing()).append('\n');
    }
    return text.toString();
  }

  private int width(int column) {
    return rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0);
  }
}
