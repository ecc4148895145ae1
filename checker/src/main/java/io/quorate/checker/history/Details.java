package io.quorate.checker.history;

import io.quorate.history.Completion;
import io.quorate.history.Version;
import org.jspecify.annotations.Nullable;

/**
 * The optional fields of an operation: those of a {@link Completion}, and two of the invocation.
 *
 * @param expected what the key's version had to be for the write to take effect, whose own version
 *     then is the next one; a part that is 0 is not asked for; null = unconditional
 * @param session whose guarantees hold for it; null = its process is the session
 */
public record Details(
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
  public static final Details NONE =
      new Details(null, null, null, null, null, null, null, null, null, null, null);
}
