package io.quorate.e2e.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that every row of docs/features.md names a test or is listed as a deliberate difference.
 * {@link DocumentationLinksTest} checks that the linked files exist.
 */
class FeaturesPageTest {
  private static final Path PAGE = Path.of("..", "docs", "features.md");
  private static final List<String> SECTIONS =
      List.of("Overview", "Nexus", "Synap", "Vectorizer", "Platform", "Needle");
  private static final Pattern TEST_LINK = Pattern.compile("]\\(\\S+(Test\\.java|IT\\.java|\\.sh)");

  @Test
  void everyRowNamesATestOrIsADeliberateDifference() throws IOException {
    var differences = new HashSet<String>();
    for (String row : rows("Deliberate differences")) {
      differences.addAll(List.of(firstCell(row).split(", ", -1)));
    }
    var untested = new ArrayList<String>();
    for (String section : SECTIONS) {
      for (String row : rows(section)) {
        if (!TEST_LINK.matcher(row).find() && !differences.contains(firstCell(row))) {
          untested.add(firstCell(row));
        }
      }
    }
    assertEquals("", String.join("\n", untested), "rows without a test");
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
