package io.quorate.server.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class RequestMemoryLimiterTest {
  private static final long MIB = 1 << 20;
  private final RequestMemoryLimiter memory = new RequestMemoryLimiter(4 * MIB);

  @Test
  void aRequestIsRejectedUntilOthersReleaseTheirMemory() {
    var first = memory.open();
    var second = memory.open();
    first.grow(3 * MIB);
    var rejected = assertThrows(RequestException.class, () -> second.grow(2 * MIB));
    assertEquals(ErrorCode.OVERLOADED, rejected.error().getCode());
    assertEquals(3 * MIB, memory.reserved());
    first.close();
    second.grow(2 * MIB);
    second.close();
    assertEquals(0, memory.reserved());
  }

  @Test
  void oneRequestMayExceedTheLimitWithoutLockingOutSmallOnes() {
    memory.open().grow(10 * MIB);
    assertThrows(RequestException.class, () -> memory.open().grow(MIB));
    for (int i = 0; i < 1024; i++) {
      memory.open().grow(1024);
    }
    assertThrows(RequestException.class, () -> memory.open().grow(1024));
  }

  @Test
  void memoryPressureRejectsConcurrentLargeRequestsOnly() {
    var pressure = new AtomicBoolean(true);
    var limiter = new RequestMemoryLimiter(4 * MIB, pressure::get);
    limiter.open().grow(MIB);
    var second = limiter.open();
    var error = assertThrows(RequestException.class, () -> second.grow(MIB)).error();
    assertEquals(ErrorCode.OVERLOADED, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    assertEquals(200, error.getRetryAfterMs());
    assertEquals(1, limiter.rejections());
    limiter.open().grow(1024);
    pressure.set(false);
    second.grow(MIB);
  }

  @Test
  void aRepeatedAttemptReservesInAdvance() {
    var other = memory.open();
    var read = memory.open();
    read.beginAttempt();
    read.grow(MIB / 2);
    other.grow(3 * MIB);
    assertThrows(RequestException.class, () -> read.grow(MIB));
    read.abandonAttempt(0);
    assertThrows(RequestException.class, read::beginAttempt);
    other.resize(2 * MIB);
    read.beginAttempt();
    read.grow(2 * MIB);
    assertEquals(4 * MIB, memory.reserved());
  }
}
