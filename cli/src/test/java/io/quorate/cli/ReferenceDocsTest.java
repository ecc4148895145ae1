package io.quorate.cli;

import static io.quorate.cli.docs.ReferencePage.table;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.cli.docs.CommandSections;
import io.quorate.cli.docs.ErrorTables;
import io.quorate.cli.docs.MetricTable;
import io.quorate.cli.docs.ReferencePage;
import io.quorate.server.config.SettingTables;
import io.quorate.server.http.RouteTable;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Checks that the pages in docs/reference match the code. To regenerate them, run this test with
 * {@code -Dquorate.updateDocs=true}.
 */
class ReferenceDocsTest {
  @Test
  void cli() throws IOException {
    var terminal = new Terminal(System.in, System.out, System.err, Map.of(), false);
    var root = Main.commandLine(terminal).getCommandSpec();
    new ReferencePage("cli.md")
        .section("index", CommandSections.index(root))
        .section("global options", CommandSections.arguments(root))
        .section("exit codes", CommandSections.exitCodes(root))
        .section("commands", CommandSections.commands(root))
        .verify();
  }

  @Test
  void configuration() throws IOException {
    var page =
        new ReferencePage("configuration.md")
            .section(
                "settings",
                table(SettingTables.settings(), "Key", "Default", "Values", "Description"))
            .section("shared", table(SettingTables.shared(), "Applied by", "Settings"));
    page.verify();
    assertDocumented(page, SettingTables.aliases());
  }

  @Test
  void http() throws IOException {
    var endpoints = table(RouteTable.rows(), "Endpoint", "Description", "Query", "Body");
    new ReferencePage("http.md").section("endpoints", endpoints).verify();
  }

  @Test
  void metrics() throws IOException {
    var page = new ReferencePage("metrics.md").section("metrics", MetricTable.generate());
    page.verify();
    assertDocumented(page, MetricTable.namesInSources());
  }

  @Test
  void errors() throws IOException {
    var logged = ErrorTables.logged();
    var page =
        new ReferencePage("errors.md")
            .section("codes", ErrorTables.codes())
            .edit(text -> ErrorTables.withCurrentLoggers(text, logged));
    page.verify();
    assertDocumented(page, logged.stream().map(ErrorTables.Logged::message).toList());
  }

  /** Asserts that each of the texts appears on the page at the start of a Markdown code span. */
  private static void assertDocumented(ReferencePage page, Collection<String> texts) {
    assertFalse(texts.isEmpty(), "found nothing to document; the source code may have moved");
    assertEquals(
        List.of(),
        texts.stream().filter(text -> !page.contains("`" + text)).toList(),
        "missing from the page");
  }
}
