package io.quorate.server.admission;

import io.quorate.server.api.Priority;
import io.quorate.server.security.Rule;
import org.jspecify.annotations.Nullable;

/**
 * Describes a gRPC method or an HTTP route to {@link Admission}.
 *
 * @param action the name of the call in the audit log
 * @param priority the priority of all its requests, or null if each request has its own
 */
public record CallType(String action, Rule rule, Kind kind, @Nullable Priority priority) {
  /** Determines which limit counts a call, and whether a revocation ends it. */
  public enum Kind {
    /** Reports the node's health or status, which must also work while the node is overloaded. */
    PROBE,
    /** Replies promptly. It is never interrupted, so that its caller learns the outcome. */
    UNARY,
    /** A stream other than a watch. */
    STREAM,
    /** A unary call that may wait indefinitely for a lock. */
    WAITING,
    /** A stream of changes. */
    WATCH
  }

  /** Returns whether calls wait for others' writes, and must therefore not use up their limits. */
  public boolean isPassive() {
    return kind == Kind.WAITING || kind == Kind.WATCH;
  }

  public boolean isLongLived() {
    return isPassive() || kind == Kind.STREAM;
  }
}
