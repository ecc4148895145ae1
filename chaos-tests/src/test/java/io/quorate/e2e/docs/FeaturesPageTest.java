package io.quorate.e2e.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that every row of docs/development/features.md names a test or a measurement, and that the
 * counts match the rows. {@link DocumentationLinksTest} checks that the linked files exist.
 */
class FeaturesPageTest {
  private static final Path PAGE = Path.of("..", "docs", "development", "features.md");
  private static final List<String> SECTIONS =
      List.of("Overview", "Nexus", "Synap", "Vectorizer", "Platform", "Needle");
  private static final Pattern ID_RANGE = Pattern.compile("([A-Z]{2}-)?(\\d+)(?: to (\\d+))?");
  private static final Pattern TEST_LINK = Pattern.compile("]\\(\\S+(Test\\.java|IT\\.java|\\.sh)");

  @Test
  void everyRowNamesATestOrIsATiming() throws IOException {
    var timings = ids(rows("Timings"), "");
    var untested = new ArrayList<String>();
    for (String section : SECTIONS) {
      for (String row : rows(section)) {
        if (!TEST_LINK.matcher(row).find() && !timings.contains(firstCell(row))) {
          untested.add(firstCell(row));
        }
      }
    }
    assertEquals("", String.join("\n", untested), "rows without a test");
  }

  @Test
  void deliberateDifferencesAreExplainedAndCountedSeparately() throws IOException {
    var all = new ArrayList<String>();
    var summary = new ArrayList<String>();
    for (String guide : SECTIONS.subList(1, SECTIONS.size())) {
      all.addAll(rows(guide));
      summary.add(counts(rows(guide)));
    }
    summary.add(counts(all));
    assertEquals(ids(rows("Deliberate differences"), ""), ids(all, "| [different]"));
    assertEquals(
        summary,
        rows("Compatibility with other replication guides").stream()
            .map(row -> row.replaceAll("\\D+", " ").strip())
            .toList());
  }

  private static String counts(List<String> rows) {
    return "%d %d %d"
        .formatted(
            ids(rows, "| done |").size(),
            ids(rows, "| [different]").size(),
            ids(rows, "| **partial** |").size());
  }

  /**
   * Returns the IDs of the rows that contain the text, expanding lists such as "ND-37 to 39, 41".
   */
  private static Set<String> ids(List<String> rows, String text) {
    var ids = new TreeSet<String>();
    for (String row : rows) {
      var range = ID_RANGE.matcher(firstCell(row));
      while (row.contains(text) && range.find()) {
        String guide = Objects.requireNonNullElse(range.group(1), firstCell(row).substring(0, 3));
        int last = Integer.parseInt(Objects.requireNonNullElse(range.group(3), range.group(2)));
        for (int number = Integer.parseInt(range.group(2)); number <= last; number++) {
          ids.add("%s%02d".formatted(guide, number));
        }
      }
    }
    return ids;
  }

  @Test
  void linkedTestsExist() throws IOException {
    var links = TestLink.findAll(PAGE, Files.readString(PAGE));
    assertEquals(List.of(), links.stream().filter(link -> !link.exists()).toList());
  }

  /** Returns the rows of the tables between a heading and the next one, without their headers. */
  private static List<String> rows(String heading) throws IOException {
    var rows = new ArrayList<String>();
    boolean inSection = false;
    for (String line : Files.readAllLines(PAGE)) {
      if (line.startsWith("#")) {
        inSection = line.endsWith("# " + heading);
      } else if (inSection && line.startsWith("|---")) {
        // The previous line was the table's header.
        rows.removeLast();
      } else if (inSection && line.startsWith("|")) {
        rows.add(line);
      }
    }
    assertFalse(rows.isEmpty(), "there is no table under the heading " + heading);
    return rows;
  }

  private static String firstCell(String row) {
    return row.substring(1, row.indexOf('|', 1)).strip();
  }
}
