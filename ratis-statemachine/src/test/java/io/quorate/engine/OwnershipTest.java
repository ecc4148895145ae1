package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.KvOperation;
import io.quorate.command.LeaseOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Requester;
import io.quorate.command.Result;
import io.quorate.command.Result.Reason;
import io.quorate.command.SessionOperation;
import io.quorate.lease.LeaseInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a restricted user cannot use or detect the sessions and leases of other users. */
class OwnershipTest extends EngineFixture {
  private static final Requester ALICE = new Requester("alice", true);
  private static final Requester BOB = new Requester("bob", true);
  private static final Requester ADMIN = new Requester("admin", false);
  private static final long ID = 7;
  private static final Command PUT = Driver.put("key", 0);

  private Result run(Requester user, Command command) {
    return driver.entry(ProposedCommand.of(command).by(user)).getFirst().result();
  }

  private AppliedCommand write(Requester user, long sequence) {
    return driver.entry(new ProposedCommand(ID, sequence, sequence - 1, PUT).by(user)).getFirst();
  }

  private List<Result> attemptsOnSession(Requester user) {
    return List.of(
        write(user, 1).result(),
        write(user, 9).result(),
        run(user, new SessionOperation.Resolve(ID, 1)),
        run(user, new SessionOperation.Resolve(ID, 2)),
        run(user, new SessionOperation.Close(ID)));
  }

  private List<Result> attemptsOnLease(Requester user) {
    KvOperation.Put attach = Driver.put("other", ID);
    return List.of(
        run(user, new LeaseOperation.KeepAlive(ID)),
        run(user, attach),
        run(user, new KvOperation.Transaction(List.of(), List.of(attach), List.of())),
        run(user, new LeaseOperation.Revoke(ID)));
  }

  @Test
  void anotherUsersSessionLooksLikeAMissingOneAndIsUnaffected() {
    List<Result> missing = attemptsOnSession(BOB);
    run(ALICE, new SessionOperation.Open("client", ID));
    write(ALICE, 1);
    String before = driver.engine.digest().root();

    assertEquals(missing, attemptsOnSession(BOB));
    assertEquals(Reason.OVERLOADED, Driver.reason(run(BOB, new SessionOperation.Open("", ID))));
    assertEquals(before, driver.engine.digest().root());
    assertTrue(write(ALICE, 1).duplicate());
    assertInstanceOf(Result.PutDone.class, write(ALICE, 2).result());
    assertTrue(write(ADMIN, 2).duplicate());
  }

  @Test
  void anotherUsersLeaseLooksLikeAMissingOneAndIsUnaffected() {
    List<Result> missing = attemptsOnLease(BOB);
    run(ALICE, new LeaseOperation.Grant(ID, 60_000));
    String before = driver.engine.digest().root();

    assertEquals(missing, attemptsOnLease(BOB));
    assertEquals(before, driver.engine.digest().root());
    assertTrue(attemptsOnLease(ALICE).stream().noneMatch(Result::isRejection));
  }

  @Test
  void anAdministratorCanRenewAndRevokeAnotherUsersLeaseButNotAttachKeys() {
    for (Requester user : List.of(ADMIN, Requester.NONE)) {
      run(ALICE, new LeaseOperation.Grant(ID, 60_000));
      var attach = new ProposedCommand(ID, 1, 0, Driver.put("key", ID)).by(user);
      run(user, new SessionOperation.Open("client", ID));
      Result refused = driver.entry(attach).getFirst().result();
      assertEquals(Reason.REFUSED, Driver.reason(refused));
      assertEquals(refused, driver.entry(attach).getFirst().result());
      assertEquals(
          List.of(false, true, true, false),
          attemptsOnLease(user).stream().map(Result::isRejection).toList());
    }
    for (Requester owner : List.of(ADMIN, Requester.NONE)) {
      run(owner, new LeaseOperation.Grant(ID, 60_000));
      assertTrue(attemptsOnLease(ADMIN).stream().noneMatch(Result::isRejection));
    }
  }

  @Test
  void aRestrictedUserCannotUseWhatHasNoOwner() {
    run(Requester.NONE, new SessionOperation.Open("client", ID));
    run(Requester.NONE, new LeaseOperation.Grant(ID, 60_000));
    for (Requester user : List.of(ALICE, new Requester("", true))) {
      assertEquals(Reason.SESSION_EXPIRED, Driver.reason(write(user, 1).result()));
      assertTrue(attemptsOnLease(user).stream().allMatch(Result::isRejection));
    }
  }

  @Test
  void eachCommandOfAnEntryHasItsOwnUser() {
    run(ALICE, new LeaseOperation.Grant(ID, 60_000));
    ProposedCommand attach = ProposedCommand.of(Driver.put("key", ID));
    assertEquals(
        List.of(false, true, true, false),
        driver.entry(attach.by(ALICE), attach.by(BOB), attach, attach.by(ALICE)).stream()
            .map(applied -> applied.result().isRejection())
            .toList());
  }

  @Test
  void ownersAreRecordedWhileAccessControlIsOffAndSurviveARestart() {
    var unrestricted = new Requester("alice", false);
    run(unrestricted, new SessionOperation.Open("café", ID));
    run(unrestricted, new LeaseOperation.Grant(ID, 60_000));
    run(BOB, new LeaseOperation.Grant(1, 60_000));
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);

    assertEquals(Reason.SESSION_EXPIRED, Driver.reason(write(BOB, 1).result()));
    assertInstanceOf(Result.PutDone.class, write(ALICE, 1).result());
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
    var renew = ProposedCommand.of(new LeaseOperation.KeepAlive(ID));
    var close = ProposedCommand.of(new SessionOperation.Close(ID));
    assertEquals("", write(BOB, 1).denied());
    assertEquals("", driver.entry(renew.by(BOB)).getFirst().denied());
    run(ALICE, new SessionOperation.Open("client", ID));
    run(ALICE, new LeaseOperation.Grant(ID, 60_000));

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
