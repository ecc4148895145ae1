package io.quorate.command;

import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Metric;
import io.quorate.proto.v1.Value;
import io.quorate.proto.v1.Values;
import java.util.HashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Checks the messages that clients send about documents, and brings them into one form: fields by
 * name, nothing that this version does not know. So every node stores the same bytes, whatever the
 * version of its program.
 */
final class DocumentValidator {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_.-]{1,128}");

  /** Of values in values: a filter in a list of a filter takes four. */
  private static final int DEPTH = 4 * Filter.MOST_LEVELS;

  private DocumentValidator() {}

  static void collectionName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new InvalidCommandException(
          "a collection's name is 1 to 128 letters, digits, or _ - . ; found \"%s\""
              .formatted(shortened(name)));
    }
  }

  static void documentId(String id) {
    text("a document's id", id, Limits.DOCUMENT_ID_BYTES);
  }

  private static void fieldName(String name) {
    text("the name of a metadata field", name, Limits.FIELD_NAME_BYTES);
  }

  private static void text(String what, String text, int most) {
    if (text.isEmpty()) {
      throw new InvalidCommandException(what + " must not be empty");
    }
    int bytes = utf8Bytes(what, text);
    if (bytes > most) {
      throw new TooLargeException(
          "%s has %d bytes; at most %d are allowed".formatted(what, bytes, most));
    }
  }

  /**
   * Half a surrogate pair is no text, and would be something else to who reads it from the log than
   * to who wrote it.
   */
  private static int utf8Bytes(String what, String text) {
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
        throw new InvalidCommandException(what + " is not Unicode text");
      }
    }
    return bytes;
  }

  static Collection of(Collection collection) {
    collectionName(collection.getName());
    if (collection.getDimension() < 0 || collection.getDimension() > Limits.DIMENSION) {
      throw new InvalidCommandException(
          "vectors have 1 to %d dimensions, or a collection has none (0); found %s"
              .formatted(Limits.DIMENSION, Integer.toUnsignedString(collection.getDimension())));
    }
    if (collection.getMetric() == Metric.UNRECOGNIZED) {
      throw new InvalidCommandException(
          "metric " + collection.getMetricValue() + " is not known to this version");
    }
    fieldNames("indexes", collection.getIndexesList(), Limits.FIELD_INDEXES);
    fieldNames("text fields", collection.getTextsList(), Limits.TEXT_FIELDS);
    return Collection.newBuilder()
        .setName(collection.getName())
        .setDimension(collection.getDimension())
        .setMetric(collection.getMetric())
        .addAllIndexes(collection.getIndexesList())
        .addAllTexts(collection.getTextsList())
        .build();
  }

  private static void fieldNames(String what, List<String> names, int most) {
    if (new HashSet<>(names).size() < names.size() || names.size() > most) {
      throw new InvalidCommandException(
          "a collection has at most %d %s, each of another name; found %s"
              .formatted(most, what, names));
    }
    names.forEach(DocumentValidator::fieldName);
  }

  static Document of(Document document) {
    documentId(document.getId());
    if (document.getVectorOmitted() || document.getMetadataOmitted()) {
      throw new InvalidCommandException(
          "document \"%s\" was read without its %s, which writing it back would erase; read the whole document first"
              .formatted(document.getId(), document.getVectorOmitted() ? "vector" : "metadata"));
    }
    if (document.getVectorCount() > Limits.DIMENSION) {
      throw new InvalidCommandException(
          "the vector of document \"%s\" has %d dimensions; at most %d are allowed"
              .formatted(document.getId(), document.getVectorCount(), Limits.DIMENSION));
    }
    for (int i = 0; i < document.getVectorCount(); i++) {
      if (!Float.isFinite(document.getVector(i))) {
        throw new InvalidCommandException(
            "the vector of document \"%s\" must hold finite numbers; found %s at place %d"
                .formatted(document.getId(), document.getVector(i), i));
      }
    }
    Document checked =
        document.toBuilder()
            .setUnknownFields(Document.getDefaultInstance().getUnknownFields())
            .clearVersion()
            .clearCreateIndex()
            .clearModifyIndex()
            .setMetadata(of(document.getMetadata(), false))
            .build();
    if (checked.getSerializedSize() > Limits.VALUE_BYTES) {
      throw new TooLargeException(
          "document \"%s\" has %d bytes; at most %d are allowed"
              .formatted(document.getId(), checked.getSerializedSize(), Limits.VALUE_BYTES));
    }
    return checked;
  }

  /**
   * Metadata, or a filter.
   *
   * @param objects values may be objects
   */
  static Fields of(Fields fields, boolean objects) {
    return of(fields, objects, 0);
  }

  private static Fields of(Fields fields, boolean objects, int depth) {
    var sorted = new TreeMap<String, Field>();
    for (Field field : fields.getFieldsList()) {
      fieldName(field.getName());
      if (!objects && field.getName().startsWith("$")) {
        throw new InvalidCommandException(
            "a metadata field must not begin with $, as the words of a filter do; found \""
                + field.getName()
                + "\"");
      }
      Value value = of(field.getName(), field.getValue(), objects, true, depth + 1);
      Field known = Field.newBuilder().setName(field.getName()).setValue(value).build();
      if (sorted.put(field.getName(), known) != null) {
        throw new InvalidCommandException("the field \"" + field.getName() + "\" is there twice");
      }
    }
    return Fields.newBuilder().addAllFields(sorted.values()).build();
  }

  private static Value of(String name, Value value, boolean objects, boolean lists, int depth) {
    if (depth > DEPTH) {
      throw new InvalidCommandException("a filter has at most " + Filter.MOST_LEVELS + " levels");
    }
    var known = Value.newBuilder();
    switch (value.getKindCase()) {
      case TEXT -> {
        utf8Bytes("the value of \"" + name + "\"", value.getText());
        known.setText(value.getText());
      }
      case INTEGER -> known.setInteger(value.getInteger());
      case NUMBER -> {
        if (!Double.isFinite(value.getNumber())) {
          throw new InvalidCommandException(
              "the field \"%s\" must be a finite number; found %s"
                  .formatted(name, value.getNumber()));
        }
        known.setNumber(value.getNumber() + 0.0); // -0.0 becomes 0.0
      }
      case BOOLEAN -> known.setBoolean(value.getBoolean());
      case LIST -> {
        if (!lists) {
          throw new InvalidCommandException(
              "the field \"" + name + "\" holds a list in a list; use one list");
        }
        if (!objects && value.getList().getValuesCount() > Limits.LIST_VALUES) {
          throw new TooLargeException(
              "the field \"%s\" has a list of %d values; at most %d are allowed"
                  .formatted(name, value.getList().getValuesCount(), Limits.LIST_VALUES));
        }
        var list = Values.newBuilder();
        for (Value each : value.getList().getValuesList()) {
          list.addValues(of(name, each, objects, false, depth + 1));
        }
        known.setList(list);
      }
      case OBJECT -> {
        if (!objects) {
          throw new InvalidCommandException(
              "the field \"%s\" holds an object; use a field for each of its values, such as \"%s.%s\""
                  .formatted(
                      name,
                      name,
                      value.getObject().getFieldsList().stream()
                          .findFirst()
                          .map(Field::getName)
                          .orElse("x")));
        }
        known.setObject(of(value.getObject(), true, depth + 1));
      }
      case KIND_NOT_SET -> {
        if (!value.getUnknownFields().isEmpty()) {
          throw new InvalidCommandException(
              "the field \"" + name + "\" has a value of a kind that this version does not know");
        }
      }
    }
    return known.build();
  }

  private static String shortened(String text) {
    return text.length() <= 64 ? text : text.substring(0, 64) + "…";
  }
}
