package io.quorate.chaos.fault;

import io.quorate.harness.os.Shell;

/**
 * Discards the packets to one port until it is closed. The node must run on the loopback interface
 * of the tests' private network namespace.
 */
public final class DroppedPackets implements AutoCloseable {
  private DroppedPackets(int port, String condition) {
    Shell.script(
        "nft 'table inet dropped { chain in { type filter hook input priority -10; tcp dport "
            + port
            + " "
            + condition
            + " drop; }; }'");
  }

  /** Discards all packets, as a firewall does. */
  public static DroppedPackets all(int port) {
    return new DroppedPackets(port, "");
  }

  /** Discards the packets of more than 1,450 bytes, as a wrong MTU does. */
  public static DroppedPackets large(int port) {
    return new DroppedPackets(port, "meta length > 1450");
  }

  @Override
  public void close() {
    Shell.script("nft delete table inet dropped");
  }
}
