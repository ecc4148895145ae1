package io.quorate.server.api;

import com.google.common.base.Throwables;

/**
 * Thrown when a node cannot start. The message tells the operator what was expected, what was found
 * and what to do. The process exits with status 1, or with status 2 if the configuration is
 * invalid.
 */
public final class StartupException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private enum Kind {
    OTHER,
    MISCONFIGURED,
    RETIRED
  }

  private final Kind kind;

  public StartupException(String message) {
    this(message, Kind.OTHER);
  }

  public StartupException(String message, Throwable cause) {
    super(message, cause);
    this.kind = Kind.OTHER;
  }

  private StartupException(String message, Kind kind) {
    super(message);
    this.kind = kind;
  }

  /**
   * Returns an exception for a configuration that conflicts with the data directory or with the
   * other nodes.
   */
  public static StartupException misconfigured(String message) {
    return new StartupException(message, Kind.MISCONFIGURED);
  }

  public boolean isMisconfigured() {
    return kind == Kind.MISCONFIGURED;
  }

  /**
   * Returns an exception for a node that cannot start because it was removed from the cluster or
   * has halted. The node keeps its ports open until it is closed, so that it can report the reason
   * to clients.
   */
  public static StartupException retired(String message) {
    return new StartupException(message, Kind.RETIRED);
  }

  public boolean isRetired() {
    return kind == Kind.RETIRED;
  }

  /**
   * Returns an exception for a port that cannot be bound.
   *
   * @param protocol the name of the protocol, such as "gRPC"
   * @param key the setting that configures the port
   */
  public static StartupException port(
      String protocol, String host, int port, String key, Throwable failure) {
    String reason = String.valueOf(Throwables.getRootCause(failure).getMessage());
    String advice =
        reason.contains("in use")
            ? "another process is using the port; stop it, or choose another port with " + key
            : "listen.host must be an address of this machine, and "
                + key
                + " a port that this user may open";
    return new StartupException(
        "cannot listen for %s on %s:%d: %s (%s)".formatted(protocol, host, port, advice, reason),
        failure);
  }
}
