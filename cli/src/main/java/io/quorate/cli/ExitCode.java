package io.quorate.cli;

/**
 * What the process' exit status tells a script. The numbers are part of the contract and never
 * change.
 */
public final class ExitCode {
  public static final int DONE = 0;

  /** It did not happen, or its answer is no: a failed precondition, an absent key, a bug. */
  public static final int FAILED = 1;

  /** The command line, or a file that it names, is wrong; nothing was sent. */
  public static final int USAGE = 2;

  /** The cluster is unhealthy or unreachable, and nothing was applied. */
  public static final int UNHEALTHY = 3;

  /** The outcome is unknown, or a write was applied without the requested write concern. */
  public static final int UNKNOWN = 4;

  /** A safety check said no; the message says what would be lost or stop. */
  public static final int REFUSED = 5;

  private ExitCode() {}
}
