package io.quorate.harness;

import java.io.Serial;

/** Reports that an operation on a local cluster, a drill or an external command failed. */
public final class HarnessException extends IllegalStateException {
  @Serial private static final long serialVersionUID = 1;

  /** The kind of failure, from which the command line derives its exit code. */
  public enum Kind {
    /** The operation failed. */
    FAILED,
    /** A safety check rejected the operation before it changed anything. */
    REFUSED,
    /** The cluster did not accept writes in time, and nothing was changed. */
    UNHEALTHY,
    /** A node was started but did not become ready in time. It is still running. */
    NOT_READY,
    /** The operation failed after some of its steps may have taken effect. */
    INCOMPLETE
  }

  private final Kind kind;
  private final String message;

  public HarnessException(Kind kind, String message) {
    super(message);
    this.kind = kind;
    this.message = message;
  }

  /** Returns an exception of kind {@link Kind#FAILED}. */
  public static HarnessException failed(String message) {
    return new HarnessException(Kind.FAILED, message);
  }

  @Override
  public String getMessage() {
    return message;
  }

  public Kind kind() {
    return kind;
  }
}
