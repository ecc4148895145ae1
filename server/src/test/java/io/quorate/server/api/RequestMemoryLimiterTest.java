package io.quorate.server.api;

import static io.quorate.server.api.ClientKeys.client;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RequestMemoryLimiterTest {
  private static final long MIB = 1 << 20;
  private final RequestMemoryLimiter memory = new RequestMemoryLimiter(4 * MIB);
  private int clients;

  @Test
  void aRequestIsRejectedUntilOthersReleaseTheirMemory() {
    var first = memory.open(client("client" + clients++));
    var second = memory.open(client("client" + clients++));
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
    memory.open(client("client" + clients++)).grow(10 * MIB);
    assertThrows(RequestException.class, () -> memory.open(client("client" + clients++)).grow(MIB));
    for (int i = 0; i < 1023; i++) {
      memory.open(client("client" + clients++)).grow(1024);
    }
    assertThrows(
        RequestException.class, () -> memory.open(client("client" + clients++)).grow(1024));
  }

  @Test
  void aClientWithManySmallRequestsLeavesRoomForOthers() {
    assertThrows(
        RequestException.class,
        () -> IntStream.range(0, 5000).forEach(_ -> memory.open(client("noisy")).grow(1024)));
    memory.open(client("quiet")).grow(MIB / 2);
  }

  @Test
  void memoryPressureRejectsConcurrentLargeRequestsOnly() {
    var pressure = new AtomicBoolean(true);
    var limiter = new RequestMemoryLimiter(4 * MIB, pressure::get);
    limiter.open(client("client" + clients++)).grow(MIB);
    var second = limiter.open(client("client" + clients++));
    var error = assertThrows(RequestException.class, () -> second.grow(MIB)).error();
    assertEquals(ErrorCode.OVERLOADED, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    assertEquals(200, error.getRetryAfterMs());
    assertEquals(1, limiter.rejections());
    limiter.open(client("client" + clients++)).grow(1024);
    pressure.set(false);
    second.grow(MIB);
  }

  @Test
  void aRepeatedAttemptReservesInAdvance() {
    var other = memory.open(client("client" + clients++));
    var read = memory.open(client("client" + clients++));
    read.beginAttempt();
    read.grow(MIB / 2);
    other.grow(3 * MIB);
    assertThrows(RequestException.class, () -> read.grow(MIB));
    read.abandonAttempt(0);
    assertThrows(RequestException.class, read::beginAttempt);
    other.resize(MIB);
    read.beginAttempt();
    read.grow(2 * MIB);
    assertEquals(3 * MIB, memory.reserved());
  }
}
