package io.quorate.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.checker.history.History;
import io.quorate.checker.history.MalformedHistoryException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WatchCheckerTest {
  /** The events of the commits in {@link #commit}, including the one with an unknown outcome. */
  private static final List<String> EVENTS =
      List.of(
          "[11,'a/1','v1',true]",
          "[12,'a/2','v2',false]",
          "[12,'b/1','v3',false]",
          "[12,'a/1',null,true]",
          "[13,'a/3','v4',true]",
          "[14,'b/1','v5',true]");

  @TempDir private Path directory;
  private final List<String> lines = new ArrayList<>();

  @BeforeEach
  void commit() {
    operation("commit", "ok", "'value':[['a/0','v0']],'index':10");
    operation("commit", "ok", "'value':[['a/1','v1']],'index':11");
    operation("commit", "ok", "'value':[['a/2','v2'],['b/1','v3'],['a/1',null]],'index':12");
    operation("commit", "info", "'value':[['a/3','v4']]");
    operation("commit", "info", "'value':[['a/4','never applied']]");
    operation("commit", "fail", "'value':[['a/5','rejected']]");
    operation("commit", "ok", "'value':[['b/1','v5']],'index':14");
  }

  private void operation(String f, String outcome, String fields) {
    var process = lines.size();
    for (var type : List.of("invoke", outcome)) {
      lines.add(
          "{'process':%d,'type':'%s','f':'%s','time':%d,%s}"
              .formatted(process, type, f, lines.size(), fields)
              .replace('\'', '"'));
    }
  }

  /** Adds a watcher that starts at revision 10 and reports progress up to {@code end}. */
  private void watch(String prefix, List<String> events, long end) {
    var common = "'session':'w%d','key':'%s',".formatted(lines.size(), prefix);
    operation("watch", "ok", common + "'value':[],'index':10");
    events.forEach(event -> operation("watch", "ok", common + "'value':[" + event + "]"));
    operation("watch", "ok", common + "'value':[],'index':" + end);
  }

  private CheckResult check() throws IOException {
    return new WatchChecker().check(History.read(Files.write(directory.resolve("history"), lines)));
  }

  /** Checks a correct watcher together with one that delivered the given events. */
  private void assertViolations(List<String> events, String... kinds) throws IOException {
    var commits = lines.size();
    watch("", EVENTS, 14);
    watch("", events, 15);
    var result = check();
    assertEquals(List.of(kinds), HistoryBuilder.kinds(result), () -> events + ": " + result);
    lines.subList(commits, lines.size()).clear();
  }

  @Test
  void acceptsPrefixesAndAWatcherThatStopsWithinATransaction() throws IOException {
    watch("", EVENTS, 14);
    watch("", EVENTS.subList(0, 2), 12);
    watch("b/", List.of("[12,'b/1','v3',true]", "[14,'b/1','v5',true]"), 20);
    assertEquals(new CheckResult("watches", 10, List.of(), List.of()), check());
  }

  @Test
  void failsOnAGapAtEveryPosition() throws IOException {
    for (var i = 0; i < EVENTS.size(); i++) {
      var events = new ArrayList<>(EVENTS);
      events.remove(i);
      assertViolations(events, "watch-gap");
    }
  }

  @Test
  void failsOnAnAcknowledgedWriteThatNoWatcherDelivered() throws IOException {
    watch("", EVENTS.subList(1, EVENTS.size()), 14);
    assertEquals(List.of("watch-gap"), HistoryBuilder.kinds(check()));
  }

  @Test
  void failsOnADuplicateAtEveryLaterPosition() throws IOException {
    for (var i = 0; i < EVENTS.size(); i++) {
      for (var j = i + 1; j <= EVENTS.size(); j++) {
        var events = new ArrayList<>(EVENTS);
        events.add(j, EVENTS.get(i));
        assertViolations(events, "watch-duplicate");
      }
    }
  }

  @Test
  void failsOnEverySwapOfNeighbors() throws IOException {
    for (var i = 1; i < EVENTS.size(); i++) {
      var events = new ArrayList<>(EVENTS);
      Collections.swap(events, i - 1, i);
      assertViolations(events, "watch-order");
    }
  }

  @Test
  void failsOnAnEventFromBeforeTheStart() throws IOException {
    var events = new ArrayList<>(EVENTS);
    events.addFirst("[10,'a/0','v0',true]");
    assertViolations(events, "watch-order");
  }

  @Test
  void failsOnEveryWrongTransactionBoundary() throws IOException {
    for (var i = 0; i < EVENTS.size(); i++) {
      var events = new ArrayList<>(EVENTS);
      var event = events.get(i);
      events.set(
          i,
          event.contains("true") ? event.replace("true", "false") : event.replace("false", "true"));
      assertViolations(events, "watch-transaction");
    }
  }

  @Test
  void failsOnARejectedWriteAndOnAWriteThatWasAppliedTwice() throws IOException {
    for (var extra : List.of("[15,'a/5','rejected',true]", "[15,'a/3','v4',true]")) {
      var events = new ArrayList<>(EVENTS);
      events.add(extra);
      assertViolations(events, "watch-never-written");
    }
  }

  @Test
  void cannotJudgeAWatcherWithoutAStart() throws IOException {
    operation("watch", "ok", "'key':'','value':[" + EVENTS.getFirst() + "]");
    assertEquals(1, check().unknowns().size());
  }

  @Test
  void rejectsMalformedEvents() {
    watch("", List.of("[11,'a/1']"), 11);
    assertThrows(MalformedHistoryException.class, this::check);
  }
}
