package io.quorate.engine;

import static io.quorate.engine.Driver.put;
import static io.quorate.engine.Driver.reason;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.ProposedCommand;
import io.quorate.lease.LeaseInfo;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaseTest extends EngineFixture {
  @AfterEach
  void scrub() {
    try (StateView view = driver.engine.view()) {
      assertTrue(view.scrub().isClean());
    }
  }

  @Test
  void derivesIdsFromTheEntryIndexAndCommandPosition() {
    var grant = TestOperations.grantLease(0, 1_000);
    var results =
        driver.entry(
            ProposedCommand.of(new Command.Noop()),
            ProposedCommand.of(grant),
            ProposedCommand.of(grant));
    assertEquals(4097, results.get(1).result().getLease().getLeaseId());
    assertEquals(4098, results.get(2).result().getLease().getLeaseId());
  }

  @Test
  void rejectsADuplicateLeaseId() {
    driver.run(TestOperations.grantLease(5, 1_000));
    assertEquals(ErrorCode.ALREADY_EXISTS, reason(driver.run(TestOperations.grantLease(5, 1_000))));
  }

  @Test
  void expiresLeasesInDeadlineOrder() {
    driver.run(TestOperations.grantLease(1, 3_000));
    driver.run(TestOperations.grantLease(2, 1_000));
    driver.run(TestOperations.grantLease(3, 2_000));
    for (int lease = 1; lease <= 3; lease++) {
      driver.run(put("key" + lease, lease));
    }
    driver.timeMs += 10_000;
    driver.run(new Command.ExpireLeases(2));
    assertEquals(
        List.of("key1", "key3"), keys(), "a lease and its key count as two toward the limit");
    driver.run(new Command.ExpireLeases(2));
    assertEquals(List.of("key1"), keys());
    assertEquals(TestResults.lease(0, 0, 0, 1, false), driver.run(new Command.ExpireLeases(2)));
    assertEquals(List.of(), keys());
  }

  @Test
  void aLeaseWithManyKeysDoesNotDelayTheExpiryOfALock() {
    driver.run(TestOperations.grantLease(1, 1_000));
    driver.run(TestOperations.grantLease(2, 2_000));
    for (int i = 0; i < 5; i++) {
      driver.run(put("key" + i, 1));
    }
    driver.run(put("job/.lock", 2));
    driver.timeMs += 10_000;
    driver.run(new Command.ExpireLeases(2));
    driver.run(new Command.ExpireLeases(2));
    assertEquals(List.of("key2", "key3", "key4"), keys());
  }

  @Test
  void largeLeaseExpiresOverSeveralEntriesAndIsUnusableMeanwhile() {
    driver.run(TestOperations.grantLease(1, 1_000));
    for (int i = 0; i < 5; i++) {
      driver.run(put("key" + i, 1));
    }
    driver.timeMs += 1_000;
    assertEquals(TestResults.lease(0, 0, 0, 2, true), driver.run(new Command.ExpireLeases(2)));
    try (StateView view = driver.engine.view()) {
      assertEquals(new LeaseInfo(1, 1_000, 0, 3, true, ""), view.lease(1).orElseThrow());
    }
    assertEquals(ErrorCode.NOT_FOUND, reason(driver.run(TestOperations.keepAlive(1))));
    assertEquals(ErrorCode.NOT_FOUND, reason(driver.run(TestOperations.revokeLease(1))));
    assertEquals(ErrorCode.NOT_FOUND, reason(driver.run(put("late", 1))));
    assertEquals(TestResults.lease(0, 0, 0, 3, false), driver.run(new Command.ExpireLeases(100)));
    assertEquals(List.of(), keys());
    try (StateView view = driver.engine.view()) {
      assertTrue(view.lease(1).isEmpty());
    }
  }

  @Test
  void revokingMoreKeysThanOneEntryMayDeleteLeavesTheRestToExpiry() {
    driver.run(TestOperations.grantLease(1, 1_000_000));
    for (int i = 0; i < 1005; i++) {
      driver.run(put("key" + i, 1));
    }
    var revoked = driver.run(TestOperations.revokeLease(1));
    assertEquals(TestResults.lease(1, 1_000_000, 0, 1000, true), revoked);
    assertTrue(driver.engine.nextLeaseExpiryMs() <= driver.engine.timeMs(), "expires immediately");
    driver.run(new Command.ExpireLeases(1000));
    assertEquals(List.of(), keys());
  }

  @Test
  void putWithNoLeaseOrAnotherLeaseDetachesTheKey() {
    driver.run(TestOperations.grantLease(1, 1_000));
    driver.run(TestOperations.grantLease(2, 1_000));
    driver.run(put("a", 1));
    driver.run(put("b", 1));
    driver.run(put("a", 0));
    driver.run(put("b", 2));
    try (StateView view = driver.engine.view()) {
      assertEquals(0, view.lease(1).orElseThrow().keys());
      assertEquals(1, view.lease(2).orElseThrow().keys());
    }
    driver.run(TestOperations.revokeLease(1));
    assertEquals(List.of("a", "b"), keys());
    driver.run(TestOperations.revokeLease(2));
    assertEquals(List.of("a"), keys());
  }

  @Test
  void expiredLeaseIsUnusableBeforeItIsRemoved() {
    driver.run(TestOperations.grantLease(1, 1_000));
    driver.timeMs += 1_000;
    assertEquals(ErrorCode.NOT_FOUND, reason(driver.run(put("a", 1))));
    assertEquals(ErrorCode.NOT_FOUND, reason(driver.run(TestOperations.keepAlive(1))));
  }

  @Test
  void tracksTheNextExpiration() {
    assertEquals(Long.MAX_VALUE, next());
    driver.run(TestOperations.grantLease(1, 5_000));
    long first = driver.timeMs + 5_000;
    assertEquals(first, next());
    driver.run(TestOperations.grantLease(2, 2_000));
    assertEquals(driver.timeMs + 2_000, next());
    driver.run(TestOperations.revokeLease(2));
    assertEquals(first, next());
    driver.timeMs += 100;
    driver.run(TestOperations.keepAlive(1));
    long moved = driver.timeMs + 5_000;
    assertEquals(moved, next());
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    assertEquals(moved, next(), "after reopening");
  }

  private long next() {
    return driver.engine.nextLeaseExpiryMs();
  }

  @Test
  void rejectedStepRollsBackTheTransaction() {
    driver.put("a", "1");
    var before = driver.engine.digest().root();
    OperationResult result =
        driver.run(
            TestOperations.transaction(
                List.of(),
                List.of(
                    TestOperations.put(Bytes.utf8("a"), Bytes.utf8("2")),
                    TestOperations.delete(Bytes.utf8("a")),
                    put("b", 99)),
                List.of()));
    assertEquals(ErrorCode.NOT_FOUND, reason(result));
    assertEquals(before, driver.engine.digest().root());
    try (StateView view = driver.engine.view()) {
      assertEquals(1, view.operations(), "the transaction recorded no changes");
    }
    assertFalse(keys().contains("b"));
  }

  private List<String> keys() {
    try (StateView view = driver.engine.view()) {
      return view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, 1 << 20, true).records().stream()
          .map(record -> record.key().toString())
          .toList();
    }
  }
}
