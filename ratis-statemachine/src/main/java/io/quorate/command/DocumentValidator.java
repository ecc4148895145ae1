package io.quorate.command;

import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import io.quorate.proto.v1.Values;
import java.util.HashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Validates the collections, documents and filters that clients send, and normalizes them by
 * sorting fields by name and dropping unknown protobuf fields. As a result, all nodes store the
 * same bytes regardless of their software version.
 */
final class DocumentValidator {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_.-]{1,128}");

  /**
   * The maximum nesting depth of the values in a filter. One filter level, such as a condition
   * inside {@code $and}, takes up to four levels of nested values.
   */
  private static final int MAX_DEPTH = 4 * Filter.MAX_LEVELS;

  private DocumentValidator() {}

  static void checkCollectionName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new InvalidCommandException(
          "invalid collection name \"%s\"; use 1 to 128 letters, digits, '_', '-' or '.'"
              .formatted(abbreviate(name)));
    }
  }

  static void checkDocumentId(String id) {
    checkText("document ID", id, Limits.DOCUMENT_ID_BYTES);
  }

  private static void checkFieldName(String name) {
    checkText("metadata field name", name, Limits.FIELD_NAME_BYTES);
  }

  private static void checkText(String description, String text, int max) {
    if (text.isEmpty()) {
      throw new InvalidCommandException(description + " must not be empty");
    }
    int bytes = utf8Bytes(description, text);
    if (bytes > max) {
      throw new TooLargeException(
          "%s has %d bytes, but at most %d are allowed".formatted(description, bytes, max));
    }
  }

  /**
   * Returns the length of the text in UTF-8. Rejects unpaired surrogates, which UTF-8 cannot
   * encode: followers would decode a different string from the log than the leader proposed.
   */
  private static int utf8Bytes(String description, String text) {
    int bytes = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (!Character.isSurrogate(c)) {
        bytes += c < 0x80 ? 1 : c < 0x800 ? 2 : 3;
      } else if (Character.isHighSurrogate(c)
          && i + 1 < text.length()
          && Character.isLowSurrogate(text.charAt(i + 1))) {
        bytes += 4;
        i++;
      } else {
        throw new InvalidCommandException(
            description + " is not valid Unicode: it contains an unpaired surrogate");
      }
    }
    return bytes;
  }

  static Collection normalize(Collection collection) {
    checkCollectionName(collection.getName());
    if (collection.getDimension() < 0 || collection.getDimension() > Limits.DIMENSION) {
      throw new InvalidCommandException(
          "vector dimension must be 1 to %d, or 0 for a collection without vectors; found %s"
              .formatted(Limits.DIMENSION, Integer.toUnsignedString(collection.getDimension())));
    }
    if (collection.getMetric() == DistanceMetric.UNRECOGNIZED) {
      throw new InvalidCommandException(
          "metric " + collection.getMetricValue() + " is not supported by this version");
    }
    checkFieldNames("indexes", collection.getIndexesList(), Limits.FIELD_INDEXES);
    checkFieldNames("text fields", collection.getTextFieldsList(), Limits.TEXT_FIELDS);
    return Collection.newBuilder()
        .setName(collection.getName())
        .setDimension(collection.getDimension())
        .setMetric(collection.getMetric())
        .addAllIndexes(collection.getIndexesList())
        .addAllTextFields(collection.getTextFieldsList())
        .build();
  }

  private static void checkFieldNames(String description, List<String> names, int max) {
    if (new HashSet<>(names).size() < names.size() || names.size() > max) {
      throw new InvalidCommandException(
          "a collection may have at most %d %s, and their names must be distinct; found %s"
              .formatted(max, description, names));
    }
    names.forEach(DocumentValidator::checkFieldName);
  }

  static Document normalize(Document document) {
    checkDocumentId(document.getId());
    if (document.getVectorOmitted() || document.getMetadataOmitted()) {
      throw new InvalidCommandException(
          "document \"%s\" was fetched without its %s, so writing it back would erase data; read the whole document first"
              .formatted(document.getId(), document.getVectorOmitted() ? "vector" : "metadata"));
    }
    if (document.getVectorCount() > Limits.DIMENSION) {
      throw new InvalidCommandException(
          "the vector of document \"%s\" has %d dimensions, but at most %d are allowed"
              .formatted(document.getId(), document.getVectorCount(), Limits.DIMENSION));
    }
    for (int i = 0; i < document.getVectorCount(); i++) {
      if (!Float.isFinite(document.getVector(i))) {
        throw new InvalidCommandException(
            "the vector of document \"%s\" must contain only finite numbers; found %s at position %d"
                .formatted(document.getId(), document.getVector(i), i));
      }
    }
    Document normalized =
        document.toBuilder()
            .setUnknownFields(Document.getDefaultInstance().getUnknownFields())
            .clearVersion()
            .clearCreateIndex()
            .clearModifyIndex()
            .clearRevision()
            .clearCreateRevision()
            .setMetadata(normalize(document.getMetadata(), false))
            .build();
    if (normalized.getSerializedSize() > Limits.VALUE_BYTES) {
      throw new TooLargeException(
          "document \"%s\" has %d bytes, but at most %d are allowed"
              .formatted(document.getId(), normalized.getSerializedSize(), Limits.VALUE_BYTES));
    }
    return normalized;
  }

  /**
   * Validates and normalizes document metadata or a filter.
   *
   * @param allowObjects whether values may be nested objects, which only filters allow
   */
  static Fields normalize(Fields fields, boolean allowObjects) {
    return normalize(fields, allowObjects, 0);
  }

  private static Fields normalize(Fields fields, boolean allowObjects, int depth) {
    var sorted = new TreeMap<String, Field>();
    for (Field field : fields.getFieldsList()) {
      checkFieldName(field.getName());
      if (!allowObjects && field.getName().startsWith("$")) {
        throw new InvalidCommandException(
            "a metadata field name must not begin with $, which is reserved for filter operators;"
                + " found \""
                + field.getName()
                + "\"");
      }
      Value value = normalize(field.getName(), field.getValue(), allowObjects, true, depth + 1);
      Field normalized = Field.newBuilder().setName(field.getName()).setValue(value).build();
      if (sorted.put(field.getName(), normalized) != null) {
        throw new InvalidCommandException("duplicate field \"" + field.getName() + "\"");
      }
    }
    return Fields.newBuilder().addAllFields(sorted.values()).build();
  }

  private static Value normalize(
      String name, Value value, boolean allowObjects, boolean allowLists, int depth) {
    if (depth > MAX_DEPTH) {
      throw new InvalidCommandException(
          "a filter may be nested at most " + Filter.MAX_LEVELS + " levels deep");
    }
    var normalized = Value.newBuilder();
    switch (value.getKindCase()) {
      case TEXT -> {
        utf8Bytes("the value of \"" + name + "\"", value.getText());
        normalized.setText(value.getText());
      }
      case INTEGER -> normalized.setInteger(value.getInteger());
      case NUMBER -> {
        if (!Double.isFinite(value.getNumber())) {
          throw new InvalidCommandException(
              "field \"%s\" must be a finite number; found %s".formatted(name, value.getNumber()));
        }
        // Adding 0.0 turns -0.0 into 0.0, so that zero has only one stored form.
        normalized.setNumber(value.getNumber() + 0.0);
      }
      case BOOLEAN -> normalized.setBoolean(value.getBoolean());
      case LIST -> {
        if (!allowLists) {
          throw new InvalidCommandException(
              "field \"" + name + "\" contains a nested list; use a flat list");
        }
        if (!allowObjects && value.getList().getValuesCount() > Limits.LIST_VALUES) {
          throw new TooLargeException(
              "field \"%s\" has a list of %d values, but at most %d are allowed"
                  .formatted(name, value.getList().getValuesCount(), Limits.LIST_VALUES));
        }
        var list = Values.newBuilder();
        for (Value element : value.getList().getValuesList()) {
          list.addValues(normalize(name, element, allowObjects, false, depth + 1));
        }
        normalized.setList(list);
      }
      case OBJECT -> {
        if (!allowObjects) {
          throw new InvalidCommandException(
              "field \"%s\" contains a nested object; use a field for each of its values, such as \"%s.%s\""
                  .formatted(
                      name,
                      name,
                      value.getObject().getFieldsList().stream()
                          .findFirst()
                          .map(Field::getName)
                          .orElse("x")));
        }
        normalized.setObject(normalize(value.getObject(), true, depth + 1));
      }
      case KIND_NOT_SET -> {
        if (!value.getUnknownFields().isEmpty()) {
          throw new InvalidCommandException(
              "field \"" + name + "\" has a value type that this version does not support");
        }
      }
    }
    return normalized.build();
  }

  private static String abbreviate(String text) {
    return text.length() <= 64 ? text : text.substring(0, 64) + "…";
  }
}
