package io.quorate.harness.drill;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.client.Election;
import io.quorate.client.internal.AdminResults;
import io.quorate.harness.drill.DrillReport.ClockReadingPair;
import io.quorate.harness.drill.DrillReport.RollbackReplayResult;
import io.quorate.json.Json;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xml.sax.InputSource;

class ReportTest {
  private static final Instant NOON = Instant.parse("2026-06-01T12:00:00Z");

  @TempDir private Path directory;
  private final Histories history = new Histories();
  private final Set<WriteAudit.Put> rolledBack = new HashSet<>();
  private final List<RollbackReplayResult> replays = new ArrayList<>();

  private DrillReport report(long maxGapMs, List<String> errors) {
    history.ok(1, "n1", 950, 990).ok(2, "n2", 1_001, 1_300).ok(3, "n2", 1_301, 1_310);
    history.read(Histories.PROBE, "p3", 3, 1_400, 1_410);
    var faults = List.of(new InjectedFault("n1", true, true, 1_000_000_000));
    var election =
        election(
            NOON.plusMillis(1_250),
            "process_exit",
            "<it> is gone",
            new AdminResults.Timing(
                Optional.of(Duration.ofMillis(30)),
                Optional.of(Duration.ofMillis(40)),
                Optional.of(Duration.ofMillis(200))));
    return new DrillReport(
        Drill.LEADER_KILL,
        42,
        Duration.ofMillis(maxGapMs),
        new ClockReadingPair(0, NOON),
        faults,
        List.of(1_305_000_000L),
        List.of(election),
        DrillMeasurements.of(
            history.writeTo(directory.resolve("h.jsonl")), Histories.PROBE, faults, rolledBack),
        Histories.PROBE,
        directory.resolve("h.jsonl"),
        replays,
        errors);
  }

  /** Records a write to {@code d/r1} that is read and then rolled back, and the next write. */
  private void rollBackAWrite() {
    history.ok("d/r1", "a", 1, "n1", 0, 10).ok("d/r1", "lost", 2, "n1", 20, 30);
    history.read("d/r1", "lost", 2, 40, 50).read("d/r1", "a", 1, 1_400, 1_410);
    history.ok("d/r1", "b", 2, "n2", 1_420, 1_430);
    rolledBack.add(new WriteAudit.Put("d/r1", "lost"));
    var rollback =
        new AdminResults.Rollback("r", "n1", "", 1, 2, 9, NOON, 1, 1, 0, 0, false, true, "");
    replays.add(new RollbackReplayResult(rollback, 0));
  }

  @Test
  void excusesViolationsThatARolledBackWriteCaused() {
    rollBackAWrite();
    history.read("d/r1", "b", 2, 1_440, 1_450);
    var report = report(5_000, List.of());
    assertFalse(report.measurements().linearizable());
    assertEquals(List.of(), report.reasons());
  }

  @Test
  void failsOnAnotherViolationOfAKeyWithARolledBackWrite() {
    rollBackAWrite();
    history.read("d/r1", "a", 1, 1_440, 1_450).read("d/r1", "b", 2, 1_460, 1_470);
    var reasons = report(5_000, List.of()).reasons().toString();
    assertTrue(reasons.contains("do not explain: stale-read of key d/r1"), reasons);
  }

  @Test
  void jsonHasTheDocumentedFields() throws Exception {
    var text = Json.text(ReportJson.of(report(5_000, List.of())));
    assertTrue(
        text.startsWith(
            "{\"drill\":\"leader-kill\",\"seed\":42,\"detected_ms\":30,\"elected_ms\":40,"
                + "\"first_write_ms\":300,\"client_gap_ms\":{\"p50\":10,\"max\":310},"
                + "\"requests\":{\"ok\":4,\"failed\":0,\"unknown\":0,\"retried\":0},"
                + "\"acknowledged_lost\":0,\"duplicated\":0,\"linearizable\":true,\"passed\":true"),
        text);
    var json = new ObjectMapper().readTree(text);
    assertEquals("2026-06-01T12:00:01Z", json.requiredAt("/faults/0/time").asText());
    assertEquals("n2", json.requiredAt("/elections/0/to").asText());
    assertEquals(Histories.PROBE, json.requiredAt("/probe_key").asText());
  }

  @Test
  void textNamesTheSourceOfEachMeasurement() {
    var text = ReportText.of(report(5_000, List.of()));
    assertTrue(text.startsWith("drill leader-kill: PASSED (max allowed gap 5s"), text);
    assertTrue(text.contains("detected     30 ms"), text);
    assertTrue(text.contains("client gap   p50 10 ms, max 310 ms"), text);
    assertTrue(
        text.contains("(reported by the cluster)") && text.contains("(measured by the client)"),
        text);
  }

  @Test
  void failsWithAReasonWhenAGapExceedsTheLimit() {
    var report = report(309, List.of());
    assertFalse(report.passed());
    assertTrue(
        report.reasons().toString().contains("310 ms, more than 309ms"),
        report.reasons()::toString);
  }

  @Test
  void passesWhenAGapEqualsTheLimit() {
    assertTrue(report(310, List.of()).passed());
  }

  @Test
  void failsWhenTheDrillHadAnError() {
    assertFalse(report(5_000, List.of("could not heal: no nft")).passed());
  }

  @Test
  void htmlIsSelfContainedAndShowsAllEvents() throws Exception {
    var file = directory.resolve("report.html");
    ReportFile.of(file).orElseThrow().write(report(5_000, List.of("<trouble>")));
    var page = Files.readString(file);
    for (var resource : List.of("http:", "https:", "src=", "href=", "@import", "url(", "<script")) {
      assertFalse(page.contains(resource), resource);
    }
    assertTrue(page.contains("prefers-color-scheme: dark"), page);
    assertTrue(page.contains("&lt;it&gt; is gone") && page.contains("&lt;trouble&gt;"), page);
    var chart = page.substring(page.indexOf("<svg"), page.indexOf("</svg>") + 6);
    var svg =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(new InputSource(new StringReader(chart)));
    var lines = svg.getElementsByTagName("line");
    var writes = 0;
    for (var i = 0; i < lines.getLength(); i++) {
      if (lines.item(i).getAttributes().getNamedItem("class").getTextContent().equals("ok"))
        writes++;
    }
    assertEquals(3, writes, "every probe write should be drawn");
    for (var mark :
        List.of("fault on n1", "detected", "n2 is leader", "first write", "fault reverted")) {
      assertTrue(chart.contains(">" + mark + "<"), mark);
    }
    assertTrue(chart.contains("310 ms without an acknowledged write"), chart);
  }

  @Test
  void chartLabelsTheTimeAxisWithAUnit() {
    var chart = new TimelineChart(report(5_000, List.of())).svg();
    for (var label : List.of("-0.4 s", "0.0 s", "0.2 s", "Time since the first fault")) {
      assertTrue(chart.contains(">" + label + "<"), label);
    }
  }

  @Test
  void chartStacksTheLabelsOfSimultaneousEvents() {
    var base = report(5_000, List.of());
    var report =
        new DrillReport(
            base.drill(),
            base.seed(),
            Duration.ofSeconds(5),
            base.startTime(),
            base.faults(),
            Collections.nCopies(6, 1_305_000_000L),
            base.elections(),
            base.measurements(),
            base.probeKey(),
            base.history(),
            List.of(),
            List.of());
    var chart = new TimelineChart(report).svg();
    var rows =
        Pattern.compile("y=\"([-.0-9]+)\"[^>]*>(fault reverted|first write|n2 is leader)<")
            .matcher(chart)
            .results()
            .map(label -> Double.parseDouble(label.group(1)))
            .collect(Collectors.toSet());
    assertEquals(8, rows.size(), chart);
    var top = Integer.parseInt(chart.split(" ", 4)[2]);
    assertTrue(top + 11 <= Collections.min(rows), "the top label should be inside the view box");
  }

  @Test
  void requiresASupportedExtensionAndAnExistingDirectory() {
    assertTrue(ReportFile.of(directory.resolve("a.pdf")).isEmpty());
    assertTrue(ReportFile.of(directory.resolve("nowhere/a.html")).isEmpty());
    assertTrue(ReportFile.of(directory.resolve("a.json")).isPresent());
  }

  private static Election election(
      Instant time, String trigger, String cause, Election.Timing timing) {
    var inFlight = new AdminResults.InFlight(OptionalLong.empty(), OptionalLong.empty());
    return new AdminResults.Election(
        time,
        7,
        Optional.of("n1"),
        "n2",
        trigger,
        cause,
        Optional.empty(),
        false,
        OptionalInt.empty(),
        timing,
        inFlight);
  }

  @Test
  void anUnmeasuredTimeIsNullAndNotMinusOne() {
    var base = report(5_000, List.of());
    var unmeasured =
        election(
            NOON,
            "unknown",
            "not seen",
            new AdminResults.Timing(Optional.empty(), Optional.empty(), Optional.empty()));
    var report =
        new DrillReport(
            base.drill(),
            base.seed(),
            Duration.ofSeconds(5),
            base.startTime(),
            base.faults(),
            base.undoneAtNanos(),
            List.of(unmeasured),
            base.measurements(),
            base.probeKey(),
            base.history(),
            List.of(),
            List.of());
    assertTrue(
        Json.text(ReportJson.of(report)).contains("\"detected_ms\":null,\"elected_ms\":null"));
    assertTrue(ReportText.of(report).contains("detected     -"));
  }
}
