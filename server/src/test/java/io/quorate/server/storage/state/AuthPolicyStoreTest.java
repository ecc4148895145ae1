package io.quorate.server.storage.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.auth.AuthTable;
import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.AuthPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuthPolicyStoreTest {
  private static final AuthPolicy INITIAL = AuthTable.INITIAL_POLICY;
  private static final AuthPolicy ENABLED = INITIAL.toBuilder().setEnabled(true).build();

  @TempDir Path directory;

  private Path file() {
    return directory.resolve("auth-policy");
  }

  private AuthPolicyStore open(boolean failClosed) throws IOException {
    return new AuthPolicyStore(() -> Optional.of(file()), failClosed);
  }

  private static TermIndex at(long index) {
    return new TermIndex(1, index);
  }

  @Test
  void aPlaintextNodeWithTheInitialPolicyNeverWaitsOrWrites() throws IOException {
    AuthPolicyStore store = open(false);
    assertEquals(Optional.of(INITIAL), store.current());
    store.onApplied(TermIndex.NONE, INITIAL);
    store.onApplied(at(1), INITIAL);
    assertEquals(Optional.of(INITIAL), store.current());
    assertFalse(store.isCatchingUp());
    assertFalse(Files.exists(file()));
  }

  @Test
  void neverGoesBackDuringLogReplay() throws IOException {
    open(false).onApplied(at(10), ENABLED);
    AuthPolicyStore restarted = open(true);
    var changes = new AtomicInteger();
    restarted.onChange(changes::incrementAndGet);
    AuthPolicy enforced = restarted.current().orElseThrow();
    assertEquals(ENABLED, enforced);
    restarted.onApplied(TermIndex.NONE, INITIAL);
    restarted.onApplied(at(9), INITIAL);
    restarted.onApplied(at(10), ENABLED);
    assertSame(enforced, restarted.current().orElseThrow());
    assertEquals(0, changes.get());
    restarted.onApplied(at(11), INITIAL);
    assertEquals(Optional.of(INITIAL), restarted.current());
    assertEquals(1, changes.get());
  }

  @Test
  void followsARollbackOnceTheNewEpochBegins() throws IOException {
    AuthPolicyStore store = open(true);
    store.onApplied(at(10), ENABLED);
    store.onApplied(at(5), INITIAL);
    assertEquals(Optional.of(ENABLED), store.current());
    store.onApplied(new TermIndex(TermHistory.TERMS_PER_EPOCH, 6), INITIAL);
    assertEquals(Optional.of(INITIAL), store.current());
    assertEquals(Optional.of(INITIAL), open(true).current());
  }

  @Test
  void aNewNodeKnowsNothingUntilItHasCaughtUpEvenAfterARestart() throws IOException {
    AuthPolicyStore store = open(true);
    store.onApplied(TermIndex.NONE, INITIAL);
    assertEquals(Optional.empty(), store.current());
    store = open(true);
    store.onApplied(at(5), INITIAL);
    store.onApplied(at(6), ENABLED);
    assertEquals(Optional.empty(), store.current());
    store.onCaughtUp();
    assertEquals(Optional.of(ENABLED), store.current());
    assertEquals(Optional.of(ENABLED), open(true).current());
  }

  @Test
  void aNewNodeServesWhileTheLeaderDoesNotEnforceAccessControl() throws IOException {
    AuthPolicyStore store = open(true);
    store.onApplied(TermIndex.NONE, INITIAL);
    store.onLeaderStatus(false);
    assertEquals(Optional.of(INITIAL), store.current());
    store.onLeaderStatus(true);
    assertEquals(Optional.empty(), store.current());
    store.onApplied(at(6), ENABLED);
    store.onCaughtUp();
    store.onLeaderStatus(false);
    assertEquals(Optional.of(ENABLED), store.current());
  }

  @Test
  void enforcesThePolicyBeforeItReportsThatItHasCaughtUp() throws IOException {
    AuthPolicyStore store = open(true);
    store.onApplied(TermIndex.NONE, INITIAL);
    store.onLeaderStatus(false);
    store.onApplied(at(6), ENABLED);
    var catchingUpWhenPublished = new AtomicBoolean();
    store.onChange(() -> catchingUpWhenPublished.set(store.isCatchingUp()));
    store.onCaughtUp();
    assertTrue(catchingUpWhenPublished.get());
    assertFalse(store.isCatchingUp());
  }

  @Test
  void aDamagedFileIsNotTrusted() throws IOException {
    open(true).onApplied(at(10), ENABLED);
    byte[] bytes = Files.readAllBytes(file());
    bytes[21] ^= 1;
    Files.write(file(), bytes);
    AuthPolicyStore store = open(true);
    store.onApplied(at(5), INITIAL);
    assertEquals(Optional.empty(), store.current());
    assertTrue(store.isCatchingUp());
  }

  @Test
  void aChangeThatCannotBeSavedIsEnforcedAndInvalidatesTheFile() throws IOException {
    AuthPolicyStore store = open(true);
    store.onApplied(at(5), INITIAL);
    Files.createDirectory(directory.resolve("auth-policy.new"));
    store.onApplied(at(6), ENABLED);
    assertEquals(Optional.of(ENABLED), store.current());
    assertEquals(Optional.empty(), open(true).current());
  }
}
