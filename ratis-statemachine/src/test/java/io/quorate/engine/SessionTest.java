package io.quorate.engine;

import static io.quorate.engine.Driver.reason;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SessionTest extends EngineFixture {
  private static final long DAY_MS = 24L * 3600 * 1000;
  private static final Bytes KEY = Bytes.utf8("key");
  private static final ClientOperation PUT = TestOperations.put(KEY, Bytes.utf8("v"));

  @AfterEach
  void scrub() {
    try (StateView view = driver.engine.view()) {
      assertTrue(view.scrub().isClean());
    }
  }

  @Test
  void aRetryGetsTheFirstResultEvenAfterARestart() {
    long session = driver.openSession();
    var command =
        TestOperations.put(KEY, Bytes.wrap(new byte[100_000]), TestOperations.NONE, 0, true);
    driver.run(PUT);
    AppliedCommand first = driver.run(session, 1, 0, command);
    assertFalse(first.duplicate());
    driver.run(TestOperations.delete(KEY));
    assertEquals(
        new AppliedCommand(first.result(), first.index(), true),
        driver.run(session, 1, 0, command));
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    assertEquals(
        new AppliedCommand(first.result(), first.index(), true),
        driver.run(session, 1, 0, command));
    try (StateView view = driver.engine.view()) {
      assertEquals(
          new AppliedCommand(first.result(), first.index(), true),
          view.recordedResult(session, 1).orElseThrow());
      assertTrue(view.get(KEY).isEmpty(), "the retries had no effect");
    }
  }

  @Test
  void aRetryReportsTheRevisionThatTheFirstAttemptSaw() {
    long session = driver.openSession();
    var nothing = new ProposedCommand(session, 1, 0, TestOperations.delete(Bytes.utf8("absent")));
    var results = driver.entry(ProposedCommand.of(PUT), nothing, ProposedCommand.of(PUT));
    long seen = results.getFirst().result().getRevision();
    assertEquals(seen, results.get(1).stateRevision());
    assertEquals(seen, driver.entry(nothing).getFirst().stateRevision());
  }

  @Test
  void anEntryUsesABoundedNumberOfResultsWhetherOrNotTheyAreCached() {
    var retries = new ProposedCommand[101];
    for (int i = 0; i < retries.length; i++) {
      long session = driver.openSession();
      var nothing = TestOperations.keepAlive(1);
      driver.entry(
          LongStream.rangeClosed(1, 1000)
              .mapToObj(sequence -> new ProposedCommand(session, sequence, 0, nothing))
              .toArray(ProposedCommand[]::new));
      retries[i] = new ProposedCommand(session, 1, 0, nothing);
    }
    var cached = driver.entry(retries).stream().map(AppliedCommand::result).toList();
    assertEquals(Results.DEFERRED, cached.getLast());
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    assertEquals(cached, driver.entry(retries).stream().map(AppliedCommand::result).toList());
  }

  @Test
  void aRetryInTheSameEntryIsADuplicateToo() {
    long session = driver.openSession();
    var results =
        driver.entry(
            new ProposedCommand(session, 1, 0, PUT), new ProposedCommand(session, 1, 0, PUT));
    assertEquals(
        new AppliedCommand(results.get(0).result(), results.get(0).index(), true), results.get(1));
  }

  @Test
  void retryGetsTheRecordedRejection() {
    long session = driver.openSession();
    var onlyNew = TestOperations.put(KEY, Bytes.EMPTY, TestOperations.ABSENT, 0, false);
    driver.run(PUT);
    assertEquals(
        ErrorCode.PRECONDITION_FAILED, reason(driver.run(session, 1, 0, onlyNew).result()));
    driver.run(TestOperations.delete(KEY));
    AppliedCommand retry = driver.run(session, 1, 0, onlyNew);
    assertTrue(retry.duplicate());
    assertEquals(ErrorCode.PRECONDITION_FAILED, reason(retry.result()));
  }

  @Test
  void acceptsSequenceNumbersInAnyOrder() {
    long session = driver.openSession();
    assertFalse(driver.run(session, 5, 0, PUT).duplicate());
    assertFalse(driver.run(session, 2, 0, PUT).duplicate());
    assertTrue(driver.run(session, 5, 0, PUT).duplicate());
    assertTrue(driver.run(session, 2, 0, PUT).duplicate());
  }

  @Test
  void discardsAcknowledgedResultsAndRejectsTheirRetries() {
    long session = driver.openSession();
    for (int sequence = 1; sequence <= 5; sequence++) {
      driver.run(session, sequence, 0, PUT);
    }
    driver.run(session, 6, 4, PUT);
    try (StateView view = driver.engine.view()) {
      assertEquals(2, view.session(session).orElseThrow().results());
      assertEquals(4, view.session(session).orElseThrow().acknowledged());
      assertTrue(view.recordedResult(session, 4).isEmpty());
      assertTrue(view.recordedResult(session, 5).isPresent());
    }
    assertEquals(ErrorCode.STALE_SEQUENCE, reason(driver.run(session, 4, 0, PUT).result()));
    // The session must remember the acknowledged sequence number after the result record that
    // stored it is deleted, and across a restart.
    driver.run(session, 7, 6, PUT);
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    assertEquals(ErrorCode.STALE_SEQUENCE, reason(driver.run(session, 6, 0, PUT).result()));
    assertTrue(driver.run(session, 7, 0, PUT).duplicate());
  }

  @Test
  void persistsAnAcknowledgmentCarriedByADuplicate() {
    long session = driver.openSession();
    for (int sequence = 1; sequence <= 3; sequence++) {
      driver.run(session, sequence, 0, PUT);
    }
    assertTrue(driver.run(session, 3, 2, PUT).duplicate());
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    assertEquals(ErrorCode.STALE_SEQUENCE, reason(driver.run(session, 2, 0, PUT).result()));
  }

  @Test
  void discardsTheResultsOfOneEntryTogether() {
    long session = driver.openSession();
    driver.entry(
        new ProposedCommand(session, 1, 0, PUT),
        new ProposedCommand(session, 2, 0, PUT),
        ProposedCommand.of(TestOperations.resolve(session, 1_000_000)));
    driver.run(session, 3, 1, PUT);
    assertEquals(
        4, retainedResults(session), "result 1 is retained until result 2 is acknowledged");
    assertEquals(ErrorCode.STALE_SEQUENCE, reason(driver.run(session, 1, 0, PUT).result()));
    reopen();
    assertEquals(4, retainedResults(session));
    assertTrue(driver.run(session, 2, 0, PUT).duplicate());
    driver.run(session, 4, 2, PUT);
    assertEquals(
        3,
        retainedResults(session),
        "a tombstone with a high sequence number retains no other results");
  }

  @Test
  void persistsAnAcknowledgmentThatFollowsAResultInTheSameEntry() {
    long session = driver.openSession();
    driver.entry(new ProposedCommand(session, 10, 5, PUT), new ProposedCommand(session, 9, 8, PUT));
    driver.entry(
        new ProposedCommand(session, 13, 10, PUT), new ProposedCommand(session, 12, 11, PUT));
    reopen();
    assertEquals(ErrorCode.STALE_SEQUENCE, reason(driver.run(session, 11, 0, PUT).result()));
    assertTrue(driver.run(session, 12, 0, PUT).duplicate());
    assertTrue(driver.run(session, 13, 0, PUT).duplicate());
  }

  @Test
  void sessionCanCloseInTheEntryThatRecordedItsResults() {
    long session = driver.openSession();
    driver.entry(
        new ProposedCommand(session, 1, 0, PUT),
        ProposedCommand.of(TestOperations.closeSession(session)),
        ProposedCommand.of(new Command.ExpireSessions(10)));
    assertEquals(ErrorCode.SESSION_EXPIRED, reason(driver.run(session, 1, 0, PUT).result()));
    reopen();
    driver.run(new Command.ExpireSessions(10));
    assertEquals(Long.MAX_VALUE, driver.engine.nextSessionExpiryMs());
    try (StateView view = driver.engine.view()) {
      assertTrue(view.recordedResult(session, 1).isEmpty());
    }
  }

  private int retainedResults(long session) {
    try (StateView view = driver.engine.view()) {
      return view.session(session).orElseThrow().results();
    }
  }

  private void reopen() {
    long timeMs = driver.timeMs;
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    driver.timeMs = timeMs;
  }

  @Test
  void oneOperationDropsABoundedNumberOfResults() {
    driver.run(new Command.Configure(0, 0, 0, 0, 1000, 0));
    long session = driver.openSession();
    for (int sequence = 1; sequence <= 600; sequence++) {
      driver.run(session, sequence, 0, PUT);
    }
    driver.run(session, 601, 600, PUT);
    try (StateView view = driver.engine.view()) {
      assertEquals(601 - 256, view.session(session).orElseThrow().results());
    }
    assertEquals(ErrorCode.STALE_SEQUENCE, reason(driver.run(session, 599, 0, PUT).result()));
    driver.run(session, 602, 600, PUT);
    driver.run(session, 603, 600, PUT);
    try (StateView view = driver.engine.view()) {
      assertEquals(3, view.session(session).orElseThrow().results());
    }
  }

  @Test
  void rejectsOperationsOfAFullSessionUntilItAcknowledgesResults() {
    driver.run(new Command.Configure(0, 0, 0, 0, 3, 0));
    long session = driver.openSession();
    for (int sequence = 1; sequence <= 3; sequence++) {
      driver.run(session, sequence, 0, PUT);
    }
    try (StateView view = driver.engine.view()) {
      long version = view.get(KEY).orElseThrow().version();
      assertEquals(ErrorCode.OVERLOADED, reason(driver.run(session, 4, 0, PUT).result()));
      try (StateView after = driver.engine.view()) {
        assertEquals(version, after.get(KEY).orElseThrow().version());
      }
    }
    assertFalse(driver.run(session, 4, 1, PUT).duplicate(), "the rejection was not recorded");
  }

  @Test
  void limitsTheTotalSizeOfResults() {
    driver.run(new Command.Configure(0, 0, 0, 0, 0, 10_000));
    long session = driver.openSession();
    driver.run(TestOperations.put(KEY, Bytes.wrap(new byte[12_000])));
    driver.run(session, 1, 0, TestOperations.delete(KEY, TestOperations.NONE, true));
    assertEquals(ErrorCode.OVERLOADED, reason(driver.run(session, 2, 0, PUT).result()));
  }

  @Test
  void resolvingAnUnknownOperationAbandonsItPermanently() {
    long session = driver.openSession();
    var resolve = TestOperations.resolve(session, 3);
    assertEquals(Results.NOT_APPLIED, driver.run(resolve));
    assertEquals(Results.NOT_APPLIED, driver.run(resolve));
    assertEquals(ErrorCode.ABANDONED, reason(driver.run(session, 3, 0, PUT).result()));
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    assertEquals(ErrorCode.ABANDONED, reason(driver.run(session, 3, 0, PUT).result()));
    try (StateView view = driver.engine.view()) {
      assertTrue(view.get(KEY).isEmpty());
    }
  }

  @Test
  void orderWithinAnEntryDecidesBetweenAnOperationAndItsResolve() {
    long session = driver.openSession();
    var resolve = ProposedCommand.of(TestOperations.resolve(session, 1));
    var results = driver.entry(new ProposedCommand(session, 1, 0, PUT), resolve);
    assertEquals(
        TestResults.resolve(results.get(0).result(), results.get(0).index()),
        TestResults.withoutRevision(results.get(1).result()));
    results =
        driver.entry(
            ProposedCommand.of(TestOperations.resolve(session, 2)),
            new ProposedCommand(session, 2, 0, PUT));
    assertEquals(Results.NOT_APPLIED, TestResults.withoutRevision(results.get(0).result()));
    assertEquals(ErrorCode.ABANDONED, reason(results.get(1).result()));
  }

  @Test
  void rejectsAResolveWhoseOutcomeCannotBeDetermined() {
    long session = driver.openSession();
    driver.run(session, 1, 0, PUT);
    driver.run(session, 2, 1, PUT);
    assertEquals(ErrorCode.STALE_SEQUENCE, reason(driver.run(TestOperations.resolve(session, 1))));
    assertEquals(
        ErrorCode.SESSION_EXPIRED, reason(driver.run(TestOperations.resolve(session + 1, 1))));
    assertEquals(
        ErrorCode.INVALID_ARGUMENT,
        reason(driver.run(session, 3, 0, TestOperations.resolve(session, 3)).result()));
  }

  /** The leader refuses these requests, but the log of 1.0.0-rc.2 may contain them. */
  @ParameterizedTest
  @ValueSource(ints = {1, 300})
  void loggedChainOfResolvesIsAppliedAndStaysReadable(int perEntry) {
    long session = driver.openSession();
    var commands = new ArrayList<ProposedCommand>();
    for (int sequence = 1; sequence <= 600; sequence++) {
      var resolve = TestOperations.resolve(session, sequence == 1 ? 1000 : sequence - 1);
      commands.add(new ProposedCommand(session, sequence, 0, resolve));
      if (sequence % perEntry == 0) {
        commands.add(ProposedCommand.of(PUT));
        driver.engine.apply(1, ++driver.index, new Entry(1, 0, 0, commands, false, 0));
        commands.clear();
      }
    }
    var resolved = driver.run(TestOperations.resolve(session, 49)).getResolve();
    assertFalse(resolved.getResult().getResolve().hasResult(), "the reply is not nested");
    try (StateView view = driver.engine.view()) {
      var changes = view.changes(1, Integer.MAX_VALUE);
      assertEquals(view.operations(), changes.size());
      assertEquals(600 / perEntry, changes.stream().filter(it -> it.change().hasPut()).count());
      assertEquals(ErrorCode.TOO_LARGE, reason(view.recordedResult(session, 51).get().result()));
    }
  }

  @Test
  void replaysCannotGrowASessionWithoutALimit() {
    driver.run(new Command.Configure(0, 0, 0, 0, 2, 0));
    long session = driver.openSession();
    for (int sequence = 1; sequence <= 6; sequence++) {
      assertTrue(driver.run(replay(session, sequence)).getTransaction().getSucceeded());
    }
    assertEquals(ErrorCode.REFUSED, reason(driver.run(replay(session, 7))));
    assertEquals(6, retainedResults(session));

    var logged = new Entry(1, 0, 0, List.of(ProposedCommand.of(replay(session, 7))), false, 0);
    driver.engine.apply(1, ++driver.index, logged);
    assertEquals(7, retainedResults(session), "an entry of version 1 keeps its result");
  }

  @Test
  void aReplayIsTheLastOperationOfItsEntry() {
    var replay = ProposedCommand.of(replay(driver.openSession(), 1));
    assertEquals(Results.DEFERRED, driver.entry(replay, replay).getLast().result());
  }

  private Command replay(long session, long sequence) {
    return TestOperations.of(it -> {
      var replay = it.getTransactionBuilder().getReplayBuilder();
      replay.setEpoch(1).setNextChange(driver.engine.operations() + 1);
      var request = replay.addRequestsBuilder().setResult(Results.DONE);
      request.getIdBuilder().setSessionId(session).setSequence(sequence);
    });
  }

  @Test
  void oneEntryReturnsFewCopiesOfALargeResultWithoutValues() {
    Bytes key = Bytes.utf8("k".repeat(4000));
    driver.run(TestOperations.put(key, Bytes.EMPTY));
    var gets = Collections.nCopies(480, TestOperations.get(key).operation());
    var transaction = TestOperations.of(it -> it.getTransactionBuilder().addAllThen(gets));
    long session = driver.openSession();
    driver.run(session, 1, 0, transaction);

    for (var repeated :
        List.of(
            ProposedCommand.of(TestOperations.resolve(session, 1)),
            new ProposedCommand(session, 1, 0, transaction))) {
      var results = driver.entry(Collections.nCopies(16, repeated).toArray(ProposedCommand[]::new));
      assertEquals(Results.DEFERRED, results.get(2).result());
    }
  }

  @Test
  void oneEntryLoadsALimitedSizeOfSessions() {
    driver.run(TestOperations.put(KEY, Bytes.wrap(new byte[1 << 20])));
    var retries = new ArrayList<ProposedCommand>();
    for (int i = 0; i < 16; i++) {
      long session = driver.openSession();
      driver.run(session, 1, 0, TestOperations.get(KEY));
      retries.add(ProposedCommand.of(TestOperations.resolve(session, 2)));
    }
    var results = driver.entry(retries.toArray(ProposedCommand[]::new));
    assertEquals(Results.DEFERRED, results.getLast().result());
  }

  @Test
  void idleSessionExpiresAfterItsTtlAndActiveSessionDoesNot() {
    long unused = driver.openSession();
    long used = driver.openSession();
    for (int hour = 0; hour < 24; hour++) {
      driver.timeMs += DAY_MS / 24;
      driver.run(used, hour + 1, hour, PUT);
    }
    assertFalse(
        Driver.reasonIs(driver.run(unused, 1, 0, PUT).result(), ErrorCode.SESSION_EXPIRED),
        "a session lasts at least a day");
    driver.timeMs += DAY_MS + DAY_MS / 16;
    assertEquals(ErrorCode.SESSION_EXPIRED, reason(driver.run(unused, 2, 0, PUT).result()));
    assertEquals(
        ErrorCode.SESSION_EXPIRED,
        reason(driver.run(unused, 1, 0, PUT).result()),
        "a retry is rejected too");
  }

  @Test
  void expiredSessionsAreRemovedInBoundedSteps() {
    long session = driver.openSession();
    for (int sequence = 1; sequence <= 5; sequence++) {
      driver.run(session, sequence, 0, PUT);
    }
    driver.timeMs += 2 * DAY_MS;
    driver.run(new Command.ExpireSessions(3));
    assertTrue(
        driver.engine.nextSessionExpiryMs() <= driver.engine.timeMs(),
        "records remain to be removed");
    driver.run(new Command.ExpireSessions(3));
    assertEquals(Long.MAX_VALUE, driver.engine.nextSessionExpiryMs());
    try (StateView view = driver.engine.view()) {
      assertTrue(view.recordedResult(session, 5).isEmpty());
    }
  }

  @Test
  void removesASessionThatClosesItself() {
    long session = driver.openSession();
    driver.run(session, 1, 0, PUT);
    assertEquals(
        Results.DONE,
        TestResults.withoutRevision(
            driver.run(session, 2, 0, TestOperations.closeSession(session)).result()));
    assertEquals(ErrorCode.SESSION_EXPIRED, reason(driver.run(session, 1, 0, PUT).result()));
    assertEquals(
        Results.DONE, driver.run(TestOperations.closeSession(session)), "closing again succeeds");
    assertEquals(Long.MAX_VALUE, driver.engine.nextSessionExpiryMs());
  }

  @Test
  void opensASessionWithTheRequestedId() {
    long id = 0x7123_4567_89ab_cdefL;
    assertEquals(id, openSession(id));
    driver.run(id, 1, 0, PUT);
    assertTrue(
        Driver.reasonIs(driver.run(TestOperations.openSession("other", id)), ErrorCode.OVERLOADED),
        "two clients never share a session");
    assertTrue(driver.run(id, 1, 0, PUT).duplicate(), "the first client's session is unaffected");
  }

  @Test
  void derivesTheSessionIdFromTheLogIndexIfNoneIsRequested() {
    assertEquals(4096, openSession(0));
    assertEquals(2 * 4096, openSession(0));
  }

  private long openSession(long id) {
    var result = driver.run(TestOperations.openSession("test", id));
    return result.getSession().getSessionId();
  }
}
