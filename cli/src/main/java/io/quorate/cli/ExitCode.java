package io.quorate.cli;

/** The exit codes of the CLI. Scripts depend on these values, so they must never change. */
public final class ExitCode {
  public static final int OK = 0;

  /**
   * The command failed or reported a negative result. Examples are a failed precondition, a missing
   * key and an internal error.
   */
  public static final int FAILED = 1;

  /** The command line or an input file is invalid. No request was sent. */
  public static final int USAGE = 2;

  /** The cluster is unhealthy or unreachable, and nothing was applied. */
  public static final int UNHEALTHY = 3;

  /**
   * The outcome of a write is unknown, or the write was applied but its write concern was not met.
   */
  public static final int UNKNOWN = 4;

  /**
   * A safety check rejected the command. The message says what would be lost or become unavailable.
   */
  public static final int REFUSED = 5;

  private ExitCode() {}
}
