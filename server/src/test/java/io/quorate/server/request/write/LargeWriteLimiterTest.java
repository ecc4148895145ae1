package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.TextFormat;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.storage.disk.DiskUsage;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LargeWriteLimiterTest {
  private long availableMib = 400;
  private boolean copies = true;
  private final LargeWriteLimiter limiter =
      new LargeWriteLimiter(
          true, () -> new DiskUsage(availableMib << 20, 1L << 40, 256 << 20, false), () -> copies);

  private void acquireAtOnce() {
    limiter.acquire(Deadline.after(Duration.ZERO));
  }

  private void assertWaits() {
    var failure = assertThrows(RequestException.class, this::acquireAtOnce);
    assertEquals(Outcome.NOT_APPLIED, failure.error().getOutcome());
  }

  @Test
  void admitsAWriteIfTheOthersFitAboveTheReserve() {
    acquireAtOnce();
    acquireAtOnce();
    assertWaits();
    limiter.release();
    acquireAtOnce();
  }

  @Test
  void onAFullDiskWritesTakeTurnsOnceCopyingHasStopped() {
    availableMib = 200;
    assertWaits();
    copies = false;
    acquireAtOnce();
    assertWaits();
  }

  @Test
  void aFullDiskOnlyDelaysAWrite() {
    availableMib = 200;
    limiter.acquire(Deadline.after(Duration.ofSeconds(30)));
    limiter.release();
    assertWaits();
  }

  @Test
  void appliesOnlyToWritesThatMayBeLarge() throws Exception {
    String step = "then { delete { key: 'a' } } ";
    assertApplies(true, "operation { delete_range { complete: true } }");
    assertApplies(
        true, "operation { transaction { otherwise { delete_range { complete: true } } } }");
    assertApplies(true, "operation { transaction { " + step.repeat(17) + "} }");
    assertApplies(false, "operation { transaction { " + step.repeat(16) + "} }");
    assertApplies(false, "operation { delete_range {} }");
    assertApplies(false, "session_id: 1 operation { delete_range { complete: true } }");
  }

  private void assertApplies(boolean expected, String write) throws Exception {
    assertEquals(expected, limiter.appliesTo(TextFormat.parse(write, WriteRequest.class)), write);
  }
}
