package io.quorate.cli;

import java.io.IOException;
import java.net.ServerSocket;

/**
 * Allocates ports that a test binds later, or leaves unbound.
 *
 * <p>A port from {@code new ServerSocket(0)} can be taken by another fork or by an outgoing
 * connection as soon as it is closed. Instead, each Surefire fork cycles through its own region.
 * The regions cover 19500 to 19979, which is below the ephemeral range, and which no other module
 * uses.
 */
public final class TestPorts {
  private static final int REGIONS = 6;
  private static final int REGION_SIZE = 80;
  private static final int FORK = Integer.parseInt(System.getProperty("quorate.test.fork", "0"));
  private static final int REGION_START = 19_500 + (FORK % REGIONS) * REGION_SIZE;

  private static int allocated;

  private TestPorts() {}

  /** Returns a free port, which is not returned again until the rest of the region has been. */
  public static synchronized int next() {
    for (int attempt = 0; attempt < REGION_SIZE; attempt++) {
      try (var socket = new ServerSocket(REGION_START + allocated++ % REGION_SIZE)) {
        return socket.getLocalPort();
      } catch (IOException _) {
        // The port is in use, so try the next one.
      }
    }
    throw new IllegalStateException(
        "no port is free between %d and %d"
            .formatted(REGION_START, REGION_START + REGION_SIZE - 1));
  }
}
