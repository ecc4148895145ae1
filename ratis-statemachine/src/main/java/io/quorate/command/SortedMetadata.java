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
  private final MetadataPaths paths;
  private final Map<String, List<Value>> lists = new TreeMap<>();

  SortedMetadata(Fields fields) {
    this.paths = new MetadataPaths(fields);
  }

  /**
   * Returns the comparable forms of the values at a dotted path, sorted and without duplicates, or
   * null if the path does not exist.
   */
  @Nullable List<Value> values(String path) {
    List<Value> found = lists.get(path);
    if (found == null) {
      found = paths.values(path);
      if (found != null) {
        found = MetadataValueOrder.sorted(found);
        lists.put(path, found);
      }
    }
    return found;
  }

  /** Returns the values at a dotted path as they are stored. */
  List<Value> storedValues(String path) {
    return paths.scalars(path);
  }
}
