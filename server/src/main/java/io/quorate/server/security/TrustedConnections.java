package io.quorate.server.security;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks a node's established gRPC and Raft connections that use TLS, and closes those whose remote
 * certificate is no longer trusted. Thread-safe.
 */
final class TrustedConnections {
  private static final Logger LOG = LoggerFactory.getLogger(TrustedConnections.class);

  private record Connection(String address, BooleanSupplier trusted, Runnable close) {}

  private final Set<Connection> open = ConcurrentHashMap.newKeySet();
  private final RateLimitedLog log = RateLimitedLog.of(LOG);

  /**
   * Starts tracking a connection. It is also checked immediately, because a resumed TLS session
   * skips the verification of certificates.
   *
   * @return the action to run when the connection has closed
   */
  Runnable watch(String address, BooleanSupplier trusted, Runnable close) {
    var connection = new Connection(address, trusted, close);
    open.add(connection);
    check(connection);
    return () -> open.remove(connection);
  }

  void closeUntrusted() {
    open.forEach(this::check);
  }

  /** Closes every connection, so that its replacement uses this node's current certificate. */
  void closeAll() {
    for (Connection connection : List.copyOf(open)) {
      if (open.remove(connection)) {
        connection.close().run();
      }
    }
  }

  private void check(Connection connection) {
    String reason = "its certificate has expired, or its CA is no longer trusted";
    try {
      if (connection.trusted().getAsBoolean()) {
        return;
      }
    } catch (RuntimeException e) {
      reason = "cannot verify its certificate: " + e;
    }
    if (open.remove(connection)) {
      log.warn("closed the TLS connection with", connection.address(), reason);
      connection.close().run();
    }
  }
}
