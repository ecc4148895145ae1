package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.quorate.command.Command;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.v1.Operation;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LargeWriteLimiterTest {
  private long availableMib = 400;
  private boolean copies = true;
  private long nanos;
  private final LargeWriteLimiter limiter =
      new LargeWriteLimiter(() -> (availableMib - 256) << 20, () -> copies, () -> nanos);

  @Test
  void admitsAWriteIfTheOthersFitAboveTheReserve() {
    assertTrue(limiter.admits(0));
    assertTrue(limiter.admits(1));
    assertFalse(limiter.admits(2));
  }

  @Test
  void onAFullDiskAWriteWaitsUntilCopyingHasStopped() {
    availableMib = 200;
    assertFalse(limiter.admits(0));
    copies = false;
    assertTrue(limiter.admits(0));
  }

  @Test
  void aFullDiskOnlyDelaysEachWrite() {
    availableMib = 200;
    assertFalse(limiter.admits(0));
    nanos += Duration.ofSeconds(4).toNanos();
    assertTrue(limiter.admits(0));
    assertFalse(limiter.admits(1));
    assertFalse(limiter.admits(0));
  }

  @Test
  void appliesOnlyToWritesThatMayBeLarge() throws Exception {
    String step = "then { delete { key: 'a' } } ";
    String range = "delete_range { start: 'a' end: 'b' complete: true }";
    assertTrue(applies(0, range));
    assertTrue(applies(0, "transaction { otherwise { " + range + " } }"));
    assertTrue(applies(0, "transaction { " + step.repeat(17) + "}"));
    assertFalse(applies(0, "transaction { " + step.repeat(16) + "}"));
    assertFalse(applies(0, "delete_range { start: 'a' end: 'b' }"));
    assertFalse(applies(1, range));
  }

  private static boolean applies(long session, String operation) throws Exception {
    var command = new Command.ClientOperation(TextFormat.parse(operation, Operation.class));
    return LargeWriteLimiter.appliesTo(new ProposedCommand(session, session, 0, command));
  }
}
