package io.quorate.cli.data;

import dev.hardwood.metadata.RepetitionType;
import dev.hardwood.reader.ColumnReaders;
import dev.hardwood.schema.ColumnProjection;
import dev.hardwood.schema.FileSchema;
import dev.hardwood.schema.SchemaNode;
import dev.hardwood.schema.SchemaNode.GroupNode;
import dev.hardwood.schema.SchemaNode.PrimitiveNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/*
 * Hardwood describes the nesting of each leaf column as layers, outermost first: one for every
 * list, map and optional struct that encloses it. A layer says which of its items are null, and a
 * list or map layer also maps each item to a range of items in the next layer. All leaves below a
 * node agree on that node's layer, so any of them can be asked.
 */
/**
 * Assembles rows from batches of Parquet columns. Structs and maps become mutable maps without null
 * values. A nested column is named by its dotted path, in which lists do not appear. The methods
 * throw {@link IllegalArgumentException} for a type or value that cannot be imported. Not
 * thread-safe.
 */
final class ParquetColumns {
  /** Reads the values of one schema node. */
  private interface Node {
    @Nullable Object read(int index);
  }

  private final FileSchema schema;
  private final Predicate<String> excluded;
  private final Set<String> paths = new HashSet<>();

  /** The leaf columns that are not excluded, by their index in the file. */
  private final Map<Integer, ParquetLeaf> leaves = new LinkedHashMap<>();

  private final Map<String, Node> columns;

  ParquetColumns(FileSchema schema, Predicate<String> excluded) {
    this.schema = schema;
    this.excluded = excluded;
    columns = fields(schema.getRootNode(), "", 0);
    if (columns.isEmpty()) throw new IllegalArgumentException("has no columns to import");
  }

  /** Returns whether the file has a column, even if it is excluded. */
  boolean has(String path) {
    return paths.contains(path);
  }

  List<String> names() {
    return schema.getRootNode().children().stream().map(SchemaNode::name).toList();
  }

  Optional<String> firstNumberList() {
    return leaves.values().stream()
        .filter(ParquetLeaf::isNumberList)
        .map(ParquetLeaf::path)
        .findFirst();
  }

  /**
   * Selects at least the columns that are not excluded. Hardwood selects columns by name, so all
   * are read if a name contains a dot or also matches an earlier nested column.
   */
  ColumnProjection projection() {
    if (leaves.size() == schema.getColumnCount()) return ColumnProjection.all();
    var selected = new ArrayList<String>();
    var earlier = new HashSet<String>();
    for (var column : schema.getColumns()) {
      if (leaves.containsKey(column.columnIndex())) {
        var elements = column.fieldPath().elements();
        var path = String.join(".", elements);
        if (earlier.contains(path)
            || elements.stream().anyMatch(name -> name.isBlank() || name.contains("."))) {
          return ColumnProjection.all();
        }
        selected.add(path);
      }
      earlier.add(column.name());
    }
    return ColumnProjection.columns(selected.toArray(String[]::new));
  }

  /** Switches to the current batch of the readers. */
  void load(ColumnReaders readers) {
    for (var i = 0; i < readers.getColumnCount(); i++) {
      var reader = readers.getColumnReader(i);
      var leaf = leaves.get(reader.getColumnSchema().columnIndex());
      if (leaf != null) leaf.load(reader);
    }
  }

  /** Returns a row of the current batch. */
  Map<String, @Nullable Object> row(int index) {
    return readFields(columns, index);
  }

  private static Map<String, @Nullable Object> readFields(Map<String, Node> fields, int index) {
    var object = new HashMap<String, @Nullable Object>();
    fields.forEach((name, field) -> {
      var value = field.read(index);
      if (value != null) object.put(name, value);
    });
    return object;
  }

  private Map<String, Node> fields(GroupNode group, String prefix, int layer) {
    var fields = new HashMap<String, Node>();
    for (var child : group.children()) {
      var path = prefix + child.name();
      paths.add(path);
      if (excluded.test(path)) continue;
      // Old writers mark a list only by repeating its element.
      var field =
          child.repetitionType() == RepetitionType.REPEATED
              ? list(child, path, layer)
              : node(child, path, layer);
      if (field != null && fields.put(child.name(), field) != null) {
        throw new IllegalArgumentException("has two columns with the name " + path);
      }
    }
    return fields;
  }

  /** Returns the reader of a node, or null if all of its leaves are excluded. */
  private @Nullable Node node(@Nullable SchemaNode node, String path, int layer) {
    return switch (node) {
      case PrimitiveNode primitive -> {
        var leaf = new ParquetLeaf(schema.getColumn(primitive.columnIndex()), path);
        leaves.put(primitive.columnIndex(), leaf);
        yield leaf::value;
      }
      case GroupNode group when group.isList() -> list(group.getListElement(), path, layer);
      case GroupNode group when group.isMap() -> map(group, path, layer);
      case GroupNode group when group.isStruct() -> struct(group, path, layer);
      case null, default -> throw ParquetLeaf.unsupported("an unsupported type", path);
    };
  }

  private ParquetLeaf lastLeaf() {
    return List.copyOf(leaves.values()).getLast();
  }

  private @Nullable Node struct(GroupNode group, String path, int layer) {
    var optional = group.repetitionType() == RepetitionType.OPTIONAL;
    var fields = fields(group, path + ".", optional ? layer + 1 : layer);
    if (fields.isEmpty()) return null;
    var leaf = lastLeaf();
    return index -> optional && leaf.isNull(layer, index) ? null : readFields(fields, index);
  }

  private @Nullable Node list(@Nullable SchemaNode elementNode, String path, int layer) {
    var element = node(elementNode, path, layer + 1);
    if (element == null) return null;
    var leaf = lastLeaf();
    return index -> {
      if (leaf.isNull(layer, index)) return null;
      var offsets = leaf.offsets(layer);
      var list = new ArrayList<@Nullable Object>(offsets[index + 1] - offsets[index]);
      for (var i = offsets[index]; i < offsets[index + 1]; i++) list.add(element.read(i));
      return list;
    };
  }

  private @Nullable Node map(GroupNode group, String path, int layer) {
    var keys = node(group.getMapKey(), path, layer + 1);
    var values = node(group.getMapValue(), path, layer + 1);
    if (keys == null || values == null) return null;
    var leaf = lastLeaf();
    return index -> {
      if (leaf.isNull(layer, index)) return null;
      var offsets = leaf.offsets(layer);
      var object = new HashMap<String, Object>();
      for (var i = offsets[index]; i < offsets[index + 1]; i++) {
        if (!(keys.read(i) instanceof String key)) {
          throw ParquetLeaf.unsupported("a map whose keys are not strings", path);
        }
        var value = values.read(i);
        if (value != null && object.put(key, value) != null) {
          throw ParquetLeaf.unsupported("a map with a duplicate key", path);
        }
      }
      return object;
    };
  }
}
