package io.quorate.command;

import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Resolves dotted paths, such as {@code author.name}, in the metadata of one document.
 *
 * <p>A path continues through every object in a list, as in MongoDB. It also matches a field whose
 * name is the entire rest of the path, because names may contain dots. Each object is traversed at
 * most once, however many paths are resolved. Not thread-safe.
 */
public final class MetadataPaths {
  /** The objects in which paths start. Their fields are sorted by name. */
  private final List<Fields> objects;

  private final Map<String, MetadataPaths> children = new TreeMap<>();
  private @Nullable Map<String, List<Value>> mergedFields;

  public MetadataPaths(Fields metadata) {
    this(List.of(metadata));
  }

  private MetadataPaths(List<Fields> objects) {
    this.objects = objects;
  }

  /** Returns the name of the top-level field in which a path starts. */
  public static String root(String path) {
    int dot = path.indexOf('.');
    return dot < 0 ? path : path.substring(0, dot);
  }

  /** Returns the names of all top-level fields that can contain the given paths. */
  public static Set<String> withRoots(Collection<String> paths) {
    var names = new TreeSet<>(paths);
    paths.forEach(path -> names.add(root(path)));
    return names;
  }

  /**
   * Returns the values at a path that are neither objects nor nested lists, in document order. A
   * list contributes its elements.
   */
  public List<Value> scalars(String path) {
    List<Value> found = values(path);
    return found == null
        ? List.of()
        : found.stream().filter(value -> !value.hasObject() && !value.hasList()).toList();
  }

  /**
   * Returns the values at a path, or null if the path does not exist. A list contributes its
   * elements.
   */
  @Nullable List<Value> values(String path) {
    List<Value> named = field(path);
    int dot = path.indexOf('.');
    if (dot < 0 || objects.isEmpty()) {
      return named;
    }
    List<Value> nested =
        children
            .computeIfAbsent(path.substring(0, dot), this::child)
            .values(path.substring(dot + 1));
    if (named == null || nested == null) {
      return named == null ? nested : named;
    }
    var both = new ArrayList<>(named);
    both.addAll(nested);
    return both;
  }

  private MetadataPaths child(String name) {
    List<Value> values = field(name);
    return new MetadataPaths(
        values == null
            ? List.of()
            : values.stream().filter(Value::hasObject).map(Value::getObject).toList());
  }

  private @Nullable List<Value> field(String name) {
    if (objects.size() == 1) {
      Value found = MetadataValueOrder.find(objects.getFirst(), name);
      return found == null ? null : MetadataValueOrder.elements(found);
    }
    if (mergedFields == null) {
      mergedFields = new TreeMap<>();
      for (Fields object : objects) {
        for (Field field : object.getFieldsList()) {
          mergedFields
              .computeIfAbsent(field.getName(), _ -> new ArrayList<>())
              .addAll(MetadataValueOrder.elements(field.getValue()));
        }
      }
    }
    return mergedFields.get(name);
  }
}
