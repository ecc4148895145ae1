package io.quorate.engine;

import io.quorate.proto.v1.ErrorCode;

/** Thrown if keys cannot be read at the requested revision. */
public final class RevisionUnavailableException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final ErrorCode code;

  RevisionUnavailableException(ErrorCode code, long revision, String reason) {
    super("cannot read at revision " + Long.toUnsignedString(revision) + ", because " + reason);
    this.code = code;
  }

  /** Returns CURSOR_EXPIRED or FUTURE_REVISION. */
  public ErrorCode code() {
    return code;
  }
}
