package io.quorate.document;

import io.quorate.command.MetadataPaths;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.Map;
import java.util.TreeMap;

/**
 * Sets and removes dotted paths in a copy of one metadata object. Each nested object is copied at
 * most once. Unlike in {@link MetadataPaths}, a path does not continue through lists. Not
 * thread-safe.
 */
final class MetadataEditor {
  private final Map<String, Value> fields = new TreeMap<>();

  /** The nested objects that are being edited. They supersede their entries in {@link #fields}. */
  private final Map<String, MetadataEditor> children = new TreeMap<>();

  MetadataEditor(Fields object) {
    object.getFieldsList().forEach(field -> fields.put(field.getName(), field.getValue()));
  }

  /**
   * Sets a path and creates its missing parents. If a field is named like the entire path, that
   * field is set instead. Returns false if a parent is not an object.
   */
  boolean set(String path, Value value) {
    String root = MetadataPaths.root(path);
    if (root.equals(path) || fields.containsKey(path)) {
      fields.put(path, value);
      return true;
    }
    Value parent =
        fields.computeIfAbsent(
            root, _ -> Value.newBuilder().setObject(Fields.getDefaultInstance()).build());
    return parent.hasObject() && child(root, parent).set(path.substring(root.length() + 1), value);
  }

  /** Removes a path if it exists. Its parents remain, even if they become empty. */
  void unset(String path) {
    fields.remove(path);
    String root = MetadataPaths.root(path);
    Value parent = fields.get(root);
    if (parent != null && parent.hasObject()) {
      child(root, parent).unset(path.substring(root.length() + 1));
    }
  }

  private MetadataEditor child(String name, Value object) {
    return children.computeIfAbsent(name, _ -> new MetadataEditor(object.getObject()));
  }

  /** Returns the edited object, with its fields sorted by name. */
  Fields build() {
    var object = Fields.newBuilder();
    fields.forEach((name, value) -> {
      MetadataEditor child = children.get(name);
      object.addFields(
          Field.newBuilder()
              .setName(name)
              .setValue(
                  child == null ? value : Value.newBuilder().setObject(child.build()).build()));
    });
    return object.build();
  }
}
