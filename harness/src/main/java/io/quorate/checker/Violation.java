package io.quorate.checker;

import io.quorate.checker.history.Operation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A violation of a consistency guarantee.
 *
 * @param kind a short, stable identifier, such as {@code not-linearizable} or {@code G1a}
 * @param key the affected key, or null if the violation does not concern a single key
 * @param operations the operations that demonstrate the violation, with the decisive one last
 * @param explanation a one-sentence explanation for the operator
 */
public record Violation(
    String kind, @Nullable String key, List<Operation> operations, String explanation) {
  public Violation {
    operations = List.copyOf(operations);
  }
}
