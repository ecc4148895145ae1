package io.quorate.e2e;

import java.io.IOException;
import java.net.ServerSocket;

/**
 * Allocates ports for nodes whose address must be known in advance or survive a restart.
 *
 * <p>The ports of a stopped node are unbound, so checking that a port is free does not prevent
 * collisions. Instead, each Surefire fork has its own region, and each port is allocated only once
 * per JVM. The regions cover 10000 to 15999, which is below the ports of the chaos tests, the
 * harness's {@code PortAllocator} and the kernel's ephemeral range.
 */
public final class TestPorts {
  private static final int PORTS_PER_NODE = 3;
  private static final int REGIONS = 6;
  private static final int REGION_SIZE = 1_000;
  private static final int FORK = Integer.parseInt(System.getProperty("quorate.test.fork", "0"));
  private static final int REGION_START = 10_000 + (FORK % REGIONS) * REGION_SIZE;
  private static final int REGION_END = REGION_START + REGION_SIZE;

  private static int next = REGION_START;

  private TestPorts() {}

  /** Returns the first of three consecutive free ports, for gRPC, Raft and HTTP. */
  public static synchronized int allocate() {
    while (next + PORTS_PER_NODE <= REGION_END) {
      var port = next;
      next += PORTS_PER_NODE;
      if (isFree(port) && isFree(port + 1) && isFree(port + 2)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "no ports are left between %d and %d; increase TestPorts.REGION_SIZE"
            .formatted(REGION_START, REGION_END - 1));
  }

  private static boolean isFree(int port) {
    try (var _ = new ServerSocket(port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
