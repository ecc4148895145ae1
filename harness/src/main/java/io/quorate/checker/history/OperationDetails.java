package io.quorate.checker.history;

import io.quorate.history.OperationCompletion;
import io.quorate.history.Version;
import org.jspecify.annotations.Nullable;

/**
 * The optional fields of an operation: those of a {@link OperationCompletion}, plus two from the
 * invocation.
 *
 * @param expected the version that the key must have for the write to take effect, or null for an
 *     unconditional write; a component of 0 matches anything, and a successful write creates the
 *     next version
 * @param session the session that the operation belongs to, or null if its process is the session
 */
public record OperationDetails(
    @Nullable Version version,
    @Nullable Version expected,
    @Nullable String node,
    @Nullable String session,
    @Nullable String consistency,
    @Nullable Long stalenessMs,
    @Nullable Long fence,
    @Nullable Long until,
    @Nullable Long index,
    @Nullable String scan,
    @Nullable Long attempts) {
  public static final OperationDetails NONE =
      new OperationDetails(null, null, null, null, null, null, null, null, null, null, null);
}
