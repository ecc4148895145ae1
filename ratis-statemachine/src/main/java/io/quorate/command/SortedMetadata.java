package io.quorate.command;

import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A view of document metadata for evaluating a {@link Filter}. Each list is sorted only once, so
 * hundreds of comparisons cost little more than one. This matters because a filtered delete is
 * evaluated on the apply thread and blocks all other commands. Not thread-safe.
 */
public final class SortedMetadata {
  private final Fields fields;
  private final Map<String, List<Value>> lists = new TreeMap<>();

  SortedMetadata(Fields fields) {
    this.fields = fields;
  }

  /**
   * Returns the values of a field, sorted and without duplicates, or null if the field does not
   * exist.
   */
  @Nullable List<Value> values(String name) {
    Value found = MetadataValueOrder.find(fields, name);
    if (found == null) {
      return null;
    }
    return found.hasList()
        ? lists.computeIfAbsent(
            name, _ -> MetadataValueOrder.sorted(MetadataValueOrder.elements(found)))
        : List.of(found);
  }
}
