package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.lease.LeaseInfo;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.OperationResult.KindCase;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a restricted user cannot use or detect the sessions and leases of other users. */
class OwnershipTest extends EngineFixture {
  private static final Requester ALICE = new Requester("alice", true);
  private static final Requester BOB = new Requester("bob", true);
  private static final Requester ADMIN = new Requester("admin", false);
  private static final long ID = 7;
  private static final Command PUT = Driver.put("key", 0);

  private OperationResult run(Requester user, Command command) {
    return TestResults.withoutRevision(
        driver.entry(ProposedCommand.of(command).by(user)).getFirst().result());
  }

  private AppliedCommand write(Requester user, long sequence) {
    return driver.entry(new ProposedCommand(ID, sequence, sequence - 1, PUT).by(user)).getFirst();
  }

  private List<OperationResult> attemptsOnSession(Requester user) {
    return List.of(
        write(user, 1).result(),
        write(user, 9).result(),
        run(user, TestOperations.resolve(ID, 1)),
        run(user, TestOperations.resolve(ID, 2)),
        run(user, TestOperations.closeSession(ID)));
  }

  private List<OperationResult> attemptsOnLease(Requester user) {
    ClientOperation attach = Driver.put("other", ID);
    return List.of(
        run(user, TestOperations.keepAlive(ID)),
        run(user, attach),
        run(user, TestOperations.transaction(List.of(), List.of(attach), List.of())),
        run(user, TestOperations.revokeLease(ID)));
  }

  @Test
  void anotherUsersSessionLooksLikeAMissingOneAndIsUnaffected() {
    List<OperationResult> missing = attemptsOnSession(BOB);
    run(ALICE, TestOperations.openSession("client", ID));
    write(ALICE, 1);
    String before = driver.engine.digest().root();

    assertEquals(missing, attemptsOnSession(BOB));
    assertEquals(ErrorCode.OVERLOADED, Driver.reason(run(BOB, TestOperations.openSession("", ID))));
    assertEquals(before, driver.engine.digest().root());
    assertTrue(write(ALICE, 1).duplicate());
    TestResults.assertKind(KindCase.PUT, write(ALICE, 2).result());
    assertTrue(write(ADMIN, 2).duplicate());
  }

  @Test
  void anotherUsersLeaseLooksLikeAMissingOneAndIsUnaffected() {
    List<OperationResult> missing = attemptsOnLease(BOB);
    run(ALICE, TestOperations.grantLease(ID, 60_000));
    String before = driver.engine.digest().root();

    assertEquals(missing, attemptsOnLease(BOB));
    assertEquals(before, driver.engine.digest().root());
    assertTrue(attemptsOnLease(ALICE).stream().noneMatch(Results::isRejection));
  }

  @Test
  void anAdministratorCanRenewAndRevokeAnotherUsersLeaseButNotAttachKeys() {
    for (Requester user : List.of(ADMIN, Requester.NONE)) {
      run(ALICE, TestOperations.grantLease(ID, 60_000));
      var attach = new ProposedCommand(ID, 1, 0, Driver.put("key", ID)).by(user);
      run(user, TestOperations.openSession("client", ID));
      OperationResult refused = driver.entry(attach).getFirst().result();
      assertEquals(ErrorCode.REFUSED, Driver.reason(refused));
      assertEquals(refused, driver.entry(attach).getFirst().result());
      assertEquals(
          List.of(false, true, true, false),
          attemptsOnLease(user).stream().map(Results::isRejection).toList());
    }
    for (Requester owner : List.of(ADMIN, Requester.NONE)) {
      run(owner, TestOperations.grantLease(ID, 60_000));
      assertTrue(attemptsOnLease(ADMIN).stream().noneMatch(Results::isRejection));
    }
  }

  @Test
  void aRestrictedUserCannotUseWhatHasNoOwner() {
    run(Requester.NONE, TestOperations.openSession("client", ID));
    run(Requester.NONE, TestOperations.grantLease(ID, 60_000));
    for (Requester user : List.of(ALICE, new Requester("", true))) {
      assertEquals(ErrorCode.SESSION_EXPIRED, Driver.reason(write(user, 1).result()));
      assertTrue(attemptsOnLease(user).stream().allMatch(Results::isRejection));
    }
  }

  @Test
  void eachCommandOfAnEntryHasItsOwnUser() {
    run(ALICE, TestOperations.grantLease(ID, 60_000));
    ProposedCommand attach = ProposedCommand.of(Driver.put("key", ID));
    assertEquals(
        List.of(false, true, true, false),
        driver.entry(attach.by(ALICE), attach.by(BOB), attach, attach.by(ALICE)).stream()
            .map(applied -> Results.isRejection(applied.result()))
            .toList());
  }

  @Test
  void ownersAreRecordedWhileAccessControlIsOffAndSurviveARestart() {
    var unrestricted = new Requester("alice", false);
    run(unrestricted, TestOperations.openSession("café", ID));
    run(unrestricted, TestOperations.grantLease(ID, 60_000));
    run(BOB, TestOperations.grantLease(1, 60_000));
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);

    assertEquals(ErrorCode.SESSION_EXPIRED, Driver.reason(write(BOB, 1).result()));
    TestResults.assertKind(KindCase.PUT, write(ALICE, 1).result());
    try (StateView view = driver.engine.view()) {
      assertEquals("café", view.session(ID).orElseThrow().client());
      assertEquals(List.of(ID), view.leases(0, 1, ALICE).stream().map(LeaseInfo::leaseId).toList());
      assertTrue(view.lease(ID, BOB).isEmpty());
      assertEquals(2, view.leases(0, 10, ADMIN).size());
      assertTrue(view.scrub().isClean());
    }
  }

  @Test
  void reportsAttemptsOnAnotherUsersSessionOrLeaseForTheAuditLog() {
    var renew = ProposedCommand.of(TestOperations.keepAlive(ID));
    var close = ProposedCommand.of(TestOperations.closeSession(ID));
    assertEquals("", write(BOB, 1).denied());
    assertEquals("", driver.entry(renew.by(BOB)).getFirst().denied());
    run(ALICE, TestOperations.openSession("client", ID));
    run(ALICE, TestOperations.grantLease(ID, 60_000));

    assertEquals("session 7", write(BOB, 1).denied());
    assertEquals(
        List.of("lease 7", "", "session 7", ""),
        driver.entry(renew.by(BOB), renew.by(ALICE), close.by(BOB), close.by(ALICE)).stream()
            .map(AppliedCommand::denied)
            .toList());
  }

  @Test
  void anEntryNamesTheUser() {
    var commands = List.of(ProposedCommand.of(PUT).by(ALICE));
    var entry = new Entry(1, 1, commands);
    assertEquals(entry, EntryCodec.decode(EntryCodec.encode(entry)));
  }
}
