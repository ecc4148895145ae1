package io.quorate.server.security;

import static io.quorate.server.api.ClientKeys.client;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.server.api.LimitExceededException;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.config.NetworkSettings;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClientLimiterTest {
  private static ClientLimiter filledBy(int clients, ClientLimits limits) {
    var limiter = new ClientLimiter("watches", limits, "per_client", "per_node");
    assertThrows(
        LimitExceededException.class,
        () ->
            IntStream.rangeClosed(0, limits.total())
                .forEach(i -> limiter.acquire(client("client" + i % clients))));
    return limiter;
  }

  @Test
  void aFewLargeClientsLeaveRoomForAnother() {
    filledBy(4, new ClientLimits(25, 100)).acquire(client("another"));
  }

  @Test
  void oneAddressCannotUseAllConnectionsByDefault() {
    filledBy(1, NetworkSettings.DEFAULT_CONNECTIONS).acquire(client("another"));
  }

  @Test
  void equalLimitsLetOneClientUseEverything() {
    assertEquals(100, filledBy(1, new ClientLimits(100, 100)).size());
  }

  @Test
  void theHeapLowersTheTotal() {
    int bytesEach = (int) (Runtime.getRuntime().maxMemory() / 8 / 100);
    assertEquals(80, filledBy(1, new ClientLimits(1000, 1000).withinHeap(bytesEach)).size());
  }
}
