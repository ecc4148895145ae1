package io.quorate.server.api;

/**
 * Why the node cannot start, said to its operator: what was expected, what was found, what to do.
 * The process ends with status 1, or 2 when it was started with a wrong configuration.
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

  /** The configuration does not fit the data directory that it names, or the other nodes. */
  public static StartupException misconfigured(String message) {
    return new StartupException(message, Kind.MISCONFIGURED);
  }

  public boolean isMisconfigured() {
    return kind == Kind.MISCONFIGURED;
  }

  /** The node was removed or has halted. Its ports keep reporting the reason until it is closed. */
  public static StartupException retired(String message) {
    return new StartupException(message, Kind.RETIRED);
  }

  public boolean isRetired() {
    return kind == Kind.RETIRED;
  }

  /**
   * A port that cannot be listened on.
   *
   * @param what such as "gRPC"
   * @param key the setting that names the port
   */
  public static StartupException port(
      String what, String host, int port, String key, Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String reason = String.valueOf(root.getMessage());
    String advice =
        reason.contains("in use")
            ? "another process has it; stop that, or choose another with " + key
            : "listen.host must be an address of this machine, and "
                + key
                + " a port that this user may open";
    return new StartupException(
        "cannot listen for %s on %s:%d: %s (%s)".formatted(what, host, port, advice, reason),
        failure);
  }
}
