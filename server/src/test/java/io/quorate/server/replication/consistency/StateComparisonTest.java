package io.quorate.server.replication.consistency;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Difference;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.server.TestOperations;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.logging.Redactor;
import io.quorate.server.raft.Membership;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests scrubs, which compare the members' on-disk data. All members apply the same log entries
 * unless a test injects a difference.
 */
class StateComparisonTest {
  /** The number of keys to write, chosen so that listing them takes more than one response. */
  private static final int KEYS = 3000;

  @TempDir private Path directory;
  private final Map<String, Member> members = new TreeMap<>();
  private String dispute = "";
  private String damaged = "";
  private long index;

  private final class Member {
    final LocalState state = new LocalState(Runnable::run);
    final Engine engine;
    final ScrubParticipant snapshot;
    String wrong = "";

    Member(String name) {
      engine = Engine.open(directory.resolve(name), StoreOptions.SMALL);
      state.onOpened(engine);
      snapshot =
          new ScrubParticipant(
              state,
              reason -> {
                wrong = reason;
                return true;
              });
    }

    void apply(Command... commands) {
      engine.apply(
          1,
          index,
          new Entry(index, index, List.of(commands).stream().map(ProposedCommand::of).toList()));
      state.applied(engine.applied());
    }
  }

  private void start(String... names) {
    for (String name : names) {
      members.put(name, new Member(name));
    }
    IntStream.range(0, KEYS)
        .mapToObj(key -> put("key-%05d".formatted(key), "x".repeat(200)))
        // Split the puts into batches, because the work per log entry is limited.
        .gather(Gatherers.windowFixed(500))
        .forEach(puts -> applyToAll(puts.toArray(Command[]::new)));
  }

  private Member member(String name) {
    return Objects.requireNonNull(members.get(name));
  }

  private void applyToAll(Command... commands) {
    index++;
    members.values().forEach(member -> member.apply(commands));
  }

  private void applyTo(String member, Command... commands) {
    index++;
    member(member).apply(commands);
  }

  private static Command put(String key, String value) {
    return TestOperations.put(Bytes.utf8(key), Bytes.utf8(value));
  }

  private ScrubReport compare() throws InterruptedException {
    return compare(members.keySet(), members.keySet());
  }

  private ScrubReport compare(Set<String> requested, Set<String> voters)
      throws InterruptedException {
    Membership all = new FakeReplicator("a").voters(voters.toArray(String[]::new)).membership();
    var comparison =
        new StateComparison(
            requested,
            all,
            this::send,
            (family, key) -> {
              try (StateView view = member("a").engine.view()) {
                return view.name(family, key);
              }
            },
            progress -> {});
    ScrubReport report = comparison.run("a", this::proposeMark);
    dispute = comparison.dispute(requested);
    members.values().forEach(member -> assertEquals(0, member.engine.openViews()));
    return report;
  }

  private CompletableFuture<CompareReply> send(String member, CompareRequest step) {
    if (step.hasVerify() && member.equals(damaged)) {
      return CompletableFuture.failedFuture(RequestException.corrupt("injected"));
    }
    return members.containsKey(member)
        ? member(member).snapshot.handle(step)
        : CompletableFuture.failedFuture(new IOException("unreachable"));
  }

  /**
   * Applies the log entry at which all members snapshot their state for comparison, and returns its
   * index. Then makes the members diverge, as they do when writes continue and one member lags.
   */
  private CompletableFuture<Long> proposeMark() {
    applyToAll(new Command.DigestMark());
    long mark = index;
    members.keySet().stream()
        .limit(members.size() - 1)
        .forEach(member -> applyTo(member, put("key-00007", "later on " + member)));
    return CompletableFuture.completedFuture(mark);
  }

  @AfterEach
  void close() {
    members
        .values()
        .forEach(member -> {
          member.snapshot.close();
          member.engine.close();
        });
  }

  @Test
  void identicalReplicasMatchDespiteConcurrentWrites() throws InterruptedException {
    start("a", "b", "c");
    ScrubReport report = compare();
    assertEquals("match", report.getResult(), report::toString);
    members.values().forEach(member -> assertEquals(report, member.snapshot.report()));
    assertEquals(KEYS, report.getKeys());
  }

  @Test
  void reportsTheDifferingRecordsAndTheWrongMembers() throws InterruptedException {
    start("a", "b", "c", "d", "e");
    applyToAll(
        TestOperations.createCollection(
            Collection.newBuilder().setName("people").setDimension(2).build()));
    Document ada = Document.newBuilder().setId("ada").addVector(1).addVector(0).build();
    Document bob = ada.toBuilder().setId("bob").build();
    applyToAll(documents(ada, bob));
    applyTo("b", put("key-00005", "wrong"), put("key-02000x", "too much"));
    applyTo("b", TestOperations.delete(Bytes.utf8("key-02999")));
    applyTo("c", documents(ada.toBuilder().setVector(0, 2).build()));

    ScrubReport report = compare();
    assertEquals("mismatch", report.getResult());
    assertEquals(
        List.of("key-00005 b", "key-02000x b", "key-02999 b"),
        report.getDifferencesList().stream()
            .filter(difference -> difference.getKind().equals("key"))
            .map(StateComparisonTest::text)
            .toList());
    assertTrue(
        report.getDifferencesList().stream()
            .anyMatch(difference ->
                difference.getKind().equals("document")
                    && difference.getCollection().equals("people")
                    && text(difference).equals("ada c")),
        report::toString);
    assertFalse(report.toString().contains("bob"), report::toString);
    assertEquals(List.of("b"), report.getDifferences(2).getAbsentList());
    assertEquals("", member("a").wrong);
    assertTrue(member("b").wrong.contains("key \"key-00005\" and 2 more"));
    assertFalse(Redactor.redact(member("b").wrong).contains("key-00005"));
    assertFalse(Redactor.redact(report.getNodes(1).getReason()).contains("key-00005"));
    assertFalse(member("c").wrong.isEmpty());
    assertEquals("", dispute);
  }

  private static Command documents(Document... documents) {
    return TestOperations.putDocuments("people", List.of(documents), TestOperations.NONE);
  }

  private static String text(Difference difference) {
    return difference.getKey().toStringUtf8()
        + " "
        + String.join(", ", difference.getDivergentList());
  }

  @Test
  void withTwoMembersNeitherIsMarkedWrong() throws InterruptedException {
    start("a", "b");
    applyTo("b", put("key-00005", "wrong"));
    ScrubReport report = compare();
    assertEquals("mismatch", report.getResult());
    assertEquals("a | b", report.getDifferences(0).getGroups());
    assertEquals(0, report.getDifferences(0).getDivergentCount());
    assertTrue(members.values().stream().allMatch(member -> member.wrong.isEmpty()));
    assertTrue(dispute.contains("a | b (key \"key-00005\")"), dispute);
    assertFalse(Redactor.redact(dispute).contains("key-00005"));
  }

  /**
   * Nodes b and c each have one wrong value, but neither may halt, because together they are a
   * majority of the voters.
   */
  @Test
  void wrongNodesKeepServingIfNeededForQuorum() throws InterruptedException {
    start("a", "b", "c");
    applyTo("b", put("key-00005", "wrong"));
    applyTo("c", put("key-00006", "wrong"));
    ScrubReport report = compare();
    assertEquals(List.of("b"), report.getDifferences(0).getDivergentList());
    assertEquals(List.of("c"), report.getDifferences(1).getDivergentList());
    assertTrue(members.values().stream().allMatch(member -> member.wrong.isEmpty()));
    assertTrue(dispute.contains("the data of b, c is wrong"), dispute);
  }

  /**
   * A node with damaged data halts only if the other voters still form a majority. A witness has no
   * data to compare, and counts toward that majority only if it is reachable.
   */
  @Test
  void aDamagedNodeHaltsOnlyIfItsVoteIsNotNeeded() throws InterruptedException {
    start("a", "b");
    damaged = "b";
    assertEquals("mismatch", compare(Set.of("a", "b"), Set.of("a", "b", "w")).getResult());
    assertEquals("", member("b").wrong);
    assertTrue(dispute.contains("the data of b is wrong"), dispute);
    start("w");
    assertEquals("mismatch", compare(Set.of("a", "b"), Set.of("a", "b", "w")).getResult());
    assertEquals("injected", member("b").wrong);
  }

  @Test
  void anUnavailableMemberIsReportedAsNotChecked() throws InterruptedException {
    start("a", "b", "c");
    member("c").state.halt("injected");
    ScrubReport report = compare();
    assertEquals("not_checked", report.getResult());
    assertEquals("match", report.getNodes(1).getResult());
    assertEquals("it has halted", report.getNodes(2).getReason());
  }
}
