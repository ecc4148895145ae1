package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.IdempotencyKey;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Requester;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.TestOperations;
import io.quorate.session.SessionCapacity;
import io.quorate.store.StoreOptions;
import io.quorate.testing.TestSeed;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that every write that {@link EarlyAckPolicy} would acknowledge before its commit really
 * succeeds when a storage engine applies it later.
 */
class EarlyAckPolicyTest {
  private static final Requester OWNER = new Requester("owner", true);
  private static final Bytes KEY = Bytes.utf8("key");
  private static final Command PUT = TestOperations.put(KEY, Bytes.utf8("v".repeat(300)));

  private final long seed = TestSeed.value();
  private final Random random = new Random(seed);
  private final Set<ErrorCode> rejections = EnumSet.noneOf(ErrorCode.class);
  private long session = 1;
  private long sequence;
  private long acknowledged;
  private long index;

  private record Logged(Entry entry, BitSet eligible, AtomicBoolean applied) {}

  @Test
  void aPutWithAnIdempotencyKeyIsNeverEligible() {
    var policy = new EarlyAckPolicy(() -> true, (_, _) -> SessionCapacity.NONE);
    var plain = ProposedCommand.of(PUT);
    var entry = new Entry(1, 1, List.of(plain.with(new IdempotencyKey("k", KEY)), plain));
    assertEquals("{1}", policy.eligibleCommands(entry, () -> false).toString());
  }

  @Test
  void noSessionPutIsEligibleInANewTermUntilAnEntryIsApplied() {
    EarlyAckPolicy policy =
        new EarlyAckPolicy(() -> true, (_, _) -> new SessionCapacity(0, 100, ""));
    assertTrue(policy.beginTerm());
    AtomicBoolean applied = new AtomicBoolean();
    assertTrue(policy.eligibleCommands(put(1, 1), applied::get).isEmpty());
    assertTrue(policy.eligibleCommands(put(2, 1), () -> false).isEmpty());
    applied.set(true);
    assertTrue(policy.eligibleCommands(put(3, 1), () -> false).get(0));
  }

  /**
   * A client session must stay expired even if a later log entry has an earlier timestamp. This can
   * happen because a newly elected leader reuses the timestamp of the last applied entry until it
   * is ready to serve.
   */
  @Test
  void aSessionExpiredByAnInFlightEntryStaysExpired() {
    EarlyAckPolicy policy =
        new EarlyAckPolicy(
            () -> true, (_, timeMs) -> new SessionCapacity(0, timeMs < 10 ? 100 : 0, ""));
    assertTrue(policy.eligibleCommands(put(1, 10), () -> false).isEmpty());
    assertTrue(policy.eligibleCommands(put(2, 9), () -> false).isEmpty());
  }

  private static Entry put(long sequence, long timeMs) {
    return new Entry(timeMs, timeMs, List.of(new ProposedCommand(1, sequence, 0, PUT)));
  }

  @Test
  void anEligiblePutIsNeverRejectedOrADuplicate(@TempDir Path directory) {
    System.out.println("seed " + seed);
    try (Engine engine = Engine.open(directory.resolve("state"), StoreOptions.DEFAULT)) {
      EarlyAckPolicy policy = new EarlyAckPolicy(() -> true, engine::sessionCapacity);
      Queue<Logged> log = new ArrayDeque<>();
      long timeMs = 1;
      int eligible = 0;
      for (int i = 0; i < 10_000; i++) {
        timeMs += random.nextInt(100) == 0 ? 2000 : 1;
        List<ProposedCommand> commands = new ArrayList<>();
        for (int n = random.nextInt(3); n >= 0; n--) {
          commands.add(next());
        }
        Entry entry = new Entry(timeMs, timeMs, commands);
        AtomicBoolean applied = new AtomicBoolean();
        log.add(new Logged(entry, policy.eligibleCommands(entry, applied::get), applied));
        while (!log.isEmpty() && random.nextInt(5) < 3) {
          eligible += apply(engine, log.remove());
        }
      }
      assertTrue(eligible > 1000, eligible + " were eligible, seed " + seed);
      assertEquals(
          EnumSet.of(
              ErrorCode.PRECONDITION_FAILED,
              ErrorCode.NOT_FOUND,
              ErrorCode.SESSION_EXPIRED,
              ErrorCode.STALE_SEQUENCE,
              ErrorCode.ABANDONED,
              ErrorCode.OVERLOADED),
          rejections,
          "seed " + seed);
    }
  }

  private int apply(Engine engine, Logged logged) {
    List<AppliedCommand> results = engine.apply(1, ++index, logged.entry());
    // The policy must stay correct even if it never learns that an entry was applied, so withhold
    // that signal for one entry in ten.
    logged.applied().set(random.nextInt(10) > 0);
    for (int offset = 0; offset < results.size(); offset++) {
      AppliedCommand result = results.get(offset);
      if (logged.eligible().get(offset)) {
        assertTrue(result.result().hasPut(), () -> result + ", seed " + seed);
        assertFalse(result.duplicate(), "seed " + seed);
      } else if (result.result().hasRejected()) {
        rejections.add(result.result().getRejected().getCode());
      }
    }
    return logged.eligible().cardinality();
  }

  private ProposedCommand next() {
    return switch (random.nextInt(80)) {
      case 0, 1, 2 -> {
        sequence = acknowledged = 0;
        yield ProposedCommand.of(TestOperations.openSession("", ++session)).by(OWNER);
      }
      case 3 -> ProposedCommand.of(TestOperations.closeSession(session));
      case 4 -> ProposedCommand.of(TestOperations.resolve(session, sequence + 2));
      case 5 ->
          ProposedCommand.of(
              new Command.Configure(
                  0, 0, 0, 1000, 2 + random.nextInt(40), 200 + random.nextInt(4000)));
      case 6 -> inSession(TestOperations.put(KEY, KEY, TestOperations.ABSENT, 0, false));
      case 7 -> inSession(TestOperations.put(KEY, KEY, TestOperations.NONE, 7, false));
      case 8, 9 -> inSession(TestOperations.put(KEY, KEY, TestOperations.NONE, 0, true));
      case 10, 11 ->
          new ProposedCommand(session, Math.max(1, sequence - random.nextInt(4)), 0, PUT);
      case 12 -> ProposedCommand.of(PUT);
      case 13, 14 -> inSession(PUT).by(new Requester("other", true));
      case 15, 16, 17, 18 -> inSession(PUT).by(OWNER);
      default -> inSession(PUT);
    };
  }

  private ProposedCommand inSession(Command command) {
    if (random.nextInt(5) == 0) {
      acknowledged = sequence;
    }
    return new ProposedCommand(session, ++sequence, acknowledged, command);
  }
}
