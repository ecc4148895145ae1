package io.quorate.command;

import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Metadata as a {@link Filter} asks it. A list is sorted once, so hundreds of comparisons cost
 * little more than one: nothing else is applied while a delete is decided. For one thread.
 */
public final class SortedFields {
  private final Fields fields;
  private final Map<String, List<Value>> lists = new TreeMap<>();

  SortedFields(Fields fields) {
    this.fields = fields;
  }

  /** In their order, each once; null = there is no such field. */
  @Nullable List<Value> values(String name) {
    Value found = Values.find(fields, name);
    if (found == null) {
      return null;
    }
    return found.hasList()
        ? lists.computeIfAbsent(name, _ -> Values.sorted(Values.each(found)))
        : List.of(found);
  }
}
