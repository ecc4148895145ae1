package io.quorate.server.cluster.failover;

import java.util.Locale;

/** The state of another node's process, as inferred from an attempt to connect to its gRPC port. */
public enum ProbeResult {
  /** The other node's process is running and responded to the connection attempt. */
  ALIVE,
  /** The process has exited: the connection was refused, or a different process responded. */
  EXITED,
  /** The connection was accepted but no data arrived, so the process is paused or hung. */
  UNRESPONSIVE,
  /**
   * The connection was neither accepted nor refused, so the host is down or there is no network
   * path to it.
   */
  UNREACHABLE,
  /**
   * The state of the peer's process is unknown, because the peer has never responded to this node
   * or its address is unknown.
   */
  UNKNOWN;

  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }

  public static ProbeResult of(String wireName) {
    for (ProbeResult result : values()) {
      if (result.wireName().equals(wireName)) {
        return result;
      }
    }
    return UNKNOWN;
  }
}
