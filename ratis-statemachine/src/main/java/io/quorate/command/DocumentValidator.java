package io.quorate.command;

import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CollectionOrBuilder;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Quantization;
import io.quorate.proto.v1.Value;
import io.quorate.proto.v1.Values;
import java.util.HashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates the collections, documents and filters that clients send, and normalizes them by
 * sorting fields by name and dropping unknown protobuf fields. As a result, all nodes store the
 * same bytes regardless of their software version.
 */
public final class DocumentValidator {
  /** Excludes "." and "..", which cannot be a segment of a URL path. */
  private static final Pattern NAME = Pattern.compile("(?!\\.\\.?$)[A-Za-z0-9_.-]{1,128}");

  /**
   * The maximum number of objects and lists that enclose a value in a filter. This only limits
   * recursion; {@link FilterParser} enforces the limit on levels.
   */
  private static final int MAX_FILTER_DEPTH = 4 * Filter.MAX_LEVELS;

  /** Matches an HTTP or HTTPS URL without credentials. */
  private static final Pattern URL = Pattern.compile("https?://[\\w.:\\[\\]-]+([/?][!-~]*)?");

  /** Matches MongoDB's update operators. */
  private static final Pattern UPDATE_OPERATOR =
      Pattern.compile(
          "\\$(addToSet|bit|currentDate|inc|max|min|mul|pop|pull|pullAll|push|rename|set|setOnInsert|unset)");

  private DocumentValidator() {}

  /** Throws {@link InvalidCommandException} if a collection cannot have the name. */
  public static void checkCollectionName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new InvalidCommandException(
          "invalid collection name \"%s\"; use 1 to 128 letters, digits, '_', '-' or '.', other than \".\" and \"..\""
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
          "%s has %s bytes, but at most %s are allowed".formatted(description, bytes, max));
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

  /** Validates the definition of a collection, and drops the fields that the server assigns. */
  public static Collection normalize(Collection collection) {
    checkCollectionName(collection.getName());
    Limits.check("dimension", collection.getDimension(), 0, Limits.DIMENSION);
    if (collection.getMetric() == DistanceMetric.UNRECOGNIZED) {
      throw new InvalidCommandException(
          "metric " + collection.getMetricValue() + " is not supported by this version");
    }
    checkCandidates(collection.getCandidates());
    checkQuantization(collection.getQuantizationValue());
    String error = searchSettingsError(collection);
    if (error != null) {
      throw new InvalidCommandException(error);
    }
    checkFieldNames("indexes", collection.getIndexesList(), Limits.FIELD_INDEXES);
    checkFieldNames("text fields", collection.getTextFieldsList(), Limits.TEXT_FIELDS);
    TextLanguages.check(collection);
    var normalized = Collection.newBuilder();
    if (collection.getEmbedder().getSerializedSize() > 0) {
      if (collection.getDimension() == 0) {
        throw new InvalidCommandException(
            "a collection with an embedder needs a vector dimension, which must be that of the"
                + " model");
      }
      normalized.setEmbedder(normalize(collection.getEmbedder()));
    }
    return normalized
        .setName(collection.getName())
        .setDimension(collection.getDimension())
        .setMetric(collection.getMetric())
        .addAllIndexes(collection.getIndexesList())
        .addAllTextFields(collection.getTextFieldsList())
        .setLanguage(collection.getLanguage())
        .setCandidates(collection.getCandidates())
        .setQuantization(collection.getQuantization())
        .build();
  }

  /** Validates the number of candidates of a search or a collection. */
  public static void checkCandidates(int candidates) {
    Limits.check("candidates", candidates, 0, Limits.CANDIDATES);
  }

  static void checkQuantization(int quantization) {
    if (Quantization.forNumber(quantization) == null) {
      throw new InvalidCommandException(
          "quantization " + quantization + " is not supported by this version");
    }
  }

  /** Returns why a collection cannot have its vector search settings, or null if it can. */
  public static @Nullable String searchSettingsError(CollectionOrBuilder collection) {
    boolean hasSettings =
        collection.getCandidates() != 0
            || collection.getQuantization() != Quantization.QUANTIZATION_AUTO;
    return hasSettings && collection.getDimension() == 0
        ? "collection %s has no vectors, so candidates and quantization cannot be set"
            .formatted(collection.getName())
        : null;
  }

  /** Validates an embedder. Its text field defaults to "text". */
  static EmbedderConfig normalize(EmbedderConfig embedder) {
    checkText("embedder URL", embedder.getUrl(), Limits.EMBEDDER_URL_BYTES);
    if (!URL.matcher(embedder.getUrl()).matches()) {
      // The message omits the URL, because it may contain a password.
      throw new InvalidCommandException(
          "embedder URL must have the form http(s)://HOST[:PORT]/PATH, without a user name or"
              + " password; credentials belong in the node configuration");
    }
    if (!embedder.getModel().isEmpty()) {
      checkText("embedder model", embedder.getModel(), Limits.FIELD_NAME_BYTES);
    }
    String field = embedder.getField().isEmpty() ? "text" : embedder.getField();
    checkTopLevelName(field);
    return EmbedderConfig.newBuilder()
        .setUrl(embedder.getUrl())
        .setModel(embedder.getModel())
        .setField(field)
        .build();
  }

  /**
   * Validates the paths of an update, and returns the normalized values to set. No path may contain
   * another, so that the order of the changes does not matter.
   */
  static Fields normalizeUpdate(Fields set, List<String> unset) {
    if (set.getFieldsCount() + unset.size() > Limits.UPDATE_PATHS) {
      throw new TooLargeException(
          "update has %s paths, but at most %s are allowed"
              .formatted(set.getFieldsCount() + unset.size(), Limits.UPDATE_PATHS));
    }
    unset.forEach(DocumentValidator::checkFieldName);
    var paths = new TreeSet<>(unset);
    var normalized = Fields.newBuilder();
    for (Field field : set.getFieldsList()) {
      String path = field.getName();
      checkTopLevelName(path);
      String[] names = path.split("\\.", -1);
      for (String name : names) {
        checkFieldName(name);
      }
      for (Field nested : field.getValue().getObject().getFieldsList()) {
        if (UPDATE_OPERATOR.matcher(nested.getName()).matches()) {
          throw new InvalidCommandException(
              "update operator %s in field \"%s\" is not supported; read the document, and set the new value on the condition that its version is unchanged"
                  .formatted(nested.getName(), path));
        }
      }
      if (!paths.add(path)) {
        throw new InvalidCommandException("update changes field \"" + path + "\" twice");
      }
      normalized
          .addFieldsBuilder()
          .setName(path)
          .setValue(normalize(path, field.getValue(), false, names.length - 1));
    }
    for (String path : paths) {
      String inner = paths.ceiling(path + ".");
      if (inner != null && inner.startsWith(path + ".")) {
        throw new InvalidCommandException(
            "update cannot change both \"%s\" and \"%s\"".formatted(path, inner));
      }
    }
    return normalized.build();
  }

  /** Nested names need no such check, because a filter addresses them by paths, such as a.$ref. */
  private static void checkTopLevelName(String name) {
    checkFieldName(name);
    if (name.startsWith("$")) {
      throw new InvalidCommandException(
          "a top-level field name must not begin with $, which is reserved for filter operators; found \"%s\""
              .formatted(name));
    }
  }

  static void checkFieldNames(String description, List<String> names, int max) {
    if (new HashSet<>(names).size() < names.size() || names.size() > max) {
      throw new InvalidCommandException(
          "a collection may have at most %s %s, and their names must be distinct; found %s"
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
          "the vector of document \"%s\" has %s dimensions, but at most %s are allowed"
              .formatted(document.getId(), document.getVectorCount(), Limits.DIMENSION));
    }
    for (int i = 0; i < document.getVectorCount(); i++) {
      if (!Float.isFinite(document.getVector(i))) {
        throw new InvalidCommandException(
            "the vector of document \"%s\" must contain only finite numbers; found %s at position %s"
                .formatted(document.getId(), document.getVector(i), i));
      }
    }
    Document normalized =
        document.toBuilder()
            .setUnknownFields(Document.getDefaultInstance().getUnknownFields())
            .clearVersion()
            .clearRevision()
            .clearCreateRevision()
            .setMetadata(normalize(document.getMetadata(), false))
            .build();
    if (normalized.getSerializedSize() > Limits.DOCUMENT_BYTES) {
      throw new TooLargeException(
          "document \"%s\" has %s bytes, but at most %s are allowed"
              .formatted(document.getId(), normalized.getSerializedSize(), Limits.DOCUMENT_BYTES));
    }
    return normalized;
  }

  /**
   * Validates and normalizes document metadata or a filter.
   *
   * @param isFilter whether the fields are a filter, which has other limits than metadata
   */
  static Fields normalize(Fields fields, boolean isFilter) {
    return normalize(fields, isFilter, 0);
  }

  private static Fields normalize(Fields fields, boolean isFilter, int depth) {
    var sorted = new TreeMap<String, Field>();
    for (Field field : fields.getFieldsList()) {
      if (isFilter || depth > 0) {
        checkFieldName(field.getName());
      } else {
        checkTopLevelName(field.getName());
      }
      Value value = normalize(field.getName(), field.getValue(), isFilter, depth);
      Field normalized = Field.newBuilder().setName(field.getName()).setValue(value).build();
      if (sorted.put(field.getName(), normalized) != null) {
        throw new InvalidCommandException("duplicate field \"" + field.getName() + "\"");
      }
    }
    return Fields.newBuilder().addAllFields(sorted.values()).build();
  }

  /** Normalizes a value that is enclosed by {@code depth} objects and lists. */
  private static Value normalize(String name, Value value, boolean isFilter, int depth) {
    if (depth > (isFilter ? MAX_FILTER_DEPTH : Limits.METADATA_DEPTH)) {
      throw new InvalidCommandException(
          isFilter
              ? "a filter may be nested at most " + Filter.MAX_LEVELS + " levels deep"
              : "field \"%s\" is nested more than %s levels deep"
                  .formatted(name, Limits.METADATA_DEPTH));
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
        if (!isFilter && value.getList().getValuesCount() > Limits.LIST_VALUES) {
          throw new TooLargeException(
              "field \"%s\" has a list of %s values, but at most %s are allowed"
                  .formatted(name, value.getList().getValuesCount(), Limits.LIST_VALUES));
        }
        var list = Values.newBuilder();
        for (Value element : value.getList().getValuesList()) {
          list.addValues(normalize(name, element, isFilter, depth + 1));
        }
        normalized.setList(list);
      }
      case OBJECT -> normalized.setObject(normalize(value.getObject(), isFilter, depth + 1));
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
