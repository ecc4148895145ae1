package io.quorate.e2e.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that continuous integration tests every guarantee in docs/concepts/guarantees.md. */
class GuaranteesPageTest {
  private static final Path PAGE = Path.of("..", "docs", "concepts", "guarantees.md");

  /** Matches the rows of all tables, except for the headers and the lines below them. */
  private static final Pattern ROW = Pattern.compile("(?m)^\\|(?!---).*$(?!\\n\\|---)");

  /** Matches any use of JUnit's assumptions, conditions and disabled tests. */
  private static final Pattern SKIP =
      Pattern.compile("\\.(Assumptions|TestAbortedException)\\b|@(Dis|En)abled");

  @Test
  void everyGuaranteeLinksToATestThatCiRuns() throws IOException {
    assertEquals(
        "",
        String.join("\n", rowsWithoutACiTest(PAGE)),
        "these guarantees need a test in the default or integration tier");
  }

  @Test
  void linkedTestsExist() throws IOException {
    for (Path page : List.of(PAGE, Path.of("..", "docs", "development", "testing.md"))) {
      var links = TestLink.findAll(page, Files.readString(page));
      assertEquals(List.of(), links.stream().filter(link -> !link.exists()).toList());
    }
  }

  @Test
  void everySafetyWorkaroundLinksToAPatchThatDisablesIt() throws IOException {
    String page =
        Files.readString(Path.of("..", "docs", "development", "design", "ratis-workarounds.md"));
    int start = page.indexOf("## Safety and durability");
    var rows = ROW.matcher(page.substring(start, page.indexOf("\n## ", start))).results();
    assertEquals(
        List.of(), rows.map(row -> row.group()).filter(row -> !row.contains(".patch)")).toList());
  }

  @Test
  void noTestSkipsItself() throws IOException {
    var skipping = new ArrayList<Path>();
    for (Path source : DocumentationLinksTest.files(".*\\.java")) {
      if (SKIP.matcher(Files.readString(source)).find()) skipping.add(source);
    }
    assertEquals(List.of(), skipping, "a test must fail if its prerequisites are missing");
  }

  @Test
  void reportsGuaranteesThatOnlyTheChaosTierTests(@TempDir Path directory) throws IOException {
    Files.writeString(
        directory.resolve("ChaosIT.java"),
        """
        @Tag(Tier.STORAGE)
        class ChaosIT {
          @Test
          void untagged() {}
        }
        """);
    Files.writeString(
        directory.resolve("MixedIT.java"),
        """
        class MixedIT {
          @Tag(Tier.STORAGE)
          @Test
          void longForm() {}

          @Test
          void shortForm() {}

          @BeforeEach
          void setUp() {}
        }
        """);
    var untested =
        List.of(
            "| No link | |",
            "| Tagged class | [`ChaosIT`](ChaosIT.java) |",
            "| Method of a tagged class | [`ChaosIT#untagged`](ChaosIT.java) |",
            "| Tagged method | [`MixedIT#longForm`](MixedIT.java) |",
            "| Not a test | [`MixedIT#setUp`](MixedIT.java) |");
    var page = new ArrayList<>(List.of("| Guarantee | Tests |", "|---|---|"));
    page.add("| Tested | [`ChaosIT`](ChaosIT.java), [`MixedIT#shortForm`](MixedIT.java) |");
    page.addAll(untested);

    assertEquals(untested, rowsWithoutACiTest(Files.write(directory.resolve("page.md"), page)));
  }

  private static List<String> rowsWithoutACiTest(Path page) throws IOException {
    var rows = ROW.matcher(Files.readString(page)).results().map(row -> row.group()).toList();
    assertFalse(rows.isEmpty(), page + " has no table");
    return rows.stream()
        .filter(row -> TestLink.findAll(page, row).stream().noneMatch(TestLink::runsInCi))
        .toList();
  }
}
