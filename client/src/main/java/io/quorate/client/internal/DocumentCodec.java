package io.quorate.client.internal;

import io.quorate.client.CollectionInfo;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Document;
import io.quorate.client.Quantization;
import io.quorate.client.QueryExplanation;
import io.quorate.client.ResponseHeader;
import io.quorate.client.SearchExplanation;
import io.quorate.client.SearchResult;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Highlight;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.UpdateDocuments;
import io.quorate.proto.v1.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Converts documents, metadata and filters between the client's API types and protobuf messages.
 */
public final class DocumentCodec {
  /**
   * The maximum nesting depth of a filter. Protobuf cannot parse messages that are nested much more
   * deeply. Metadata never reaches this limit, because {@link Document} has a lower one.
   */
  private static final int MAX_DEPTH = 20;

  private DocumentCodec() {}

  public static io.quorate.proto.v1.Quantization quantization(Quantization quantization) {
    return io.quorate.proto.v1.Quantization.valueOf("QUANTIZATION_" + quantization.name());
  }

  static CollectionInfo collection(Collection collection) {
    var options =
        Collection.newBuilder()
            .setDimension(collection.getDimension())
            .setMetricValue(collection.getMetricValue())
            .addAllIndexes(collection.getIndexesList())
            .addAllTextFields(collection.getTextFieldsList())
            .setLanguage(collection.getLanguage())
            .setCandidates(collection.getCandidates())
            .setQuantizationValue(collection.getQuantizationValue());
    if (collection.hasEmbedder()) {
      options.setEmbedder(collection.getEmbedder());
    }
    WrappedValue prototype = CollectionOptions.documents();
    return new Results.CollectionInfo(
        collection.getName(),
        collection.getAliasesList(),
        (CollectionOptions) prototype.wrap(options.build()),
        collection.getAnalyzer(),
        collection.getCreateRevision(),
        collection.getDocuments(),
        collection.getIndexingList().stream()
            .<CollectionInfo.IndexProgress>map(index ->
                new Results.IndexProgress(
                    index.getKind(),
                    index.getDocuments(),
                    Duration.ofMillis(index.getRemainingMs())))
            .toList(),
        collection.getBuildingIndexesList(),
        collection.hasRecall()
            ? Optional.of(
                new Results.RecallEstimate(
                    collection.getRecall().getValue(), collection.getRecall().getSamples()))
            : Optional.empty());
  }

  public static PutDocuments put(String collection, List<Document> documents) {
    var put = PutDocuments.newBuilder().setCollection(collection);
    for (var document : documents) {
      if (document.vectorOmitted() || document.metadataOmitted()) {
        throw new IllegalArgumentException(
            "document \"%s\" was read without its %s, which writing it back would erase; use updateMetadata, or read it with get"
                .formatted(document.id(), document.metadataOmitted() ? "metadata" : "vector"));
      }
      var message =
          put.addDocumentsBuilder().setId(requireValidUnicode("a document ID", document.id()));
      message.setMetadata(fields(document.metadata()));
      for (var number : document.vector()) {
        message.addVector(number);
      }
    }
    return put.build();
  }

  public static UpdateDocuments update(
      String collection, List<String> ids, Map<String, ?> set, List<String> unset) {
    var message =
        UpdateDocuments.newBuilder()
            .setCollection(collection)
            .addAllIds(ids(ids))
            .setSet(fields(MetadataValues.metadata(set)));
    for (var path : unset) {
      if (set.containsKey(path)) {
        throw new IllegalArgumentException("field \"" + path + "\" is both set and removed");
      }
      message.addUnset(requireValidUnicode("a field name", path));
    }
    return message.build();
  }

  /** Validates document IDs before they are sent to the server. */
  public static List<String> ids(List<String> ids) {
    return ids.stream().map(id -> requireValidUnicode("a document ID", id)).toList();
  }

  /**
   * Returns the text, or throws if it has an unpaired surrogate. Protobuf would replace the
   * surrogate with "?", and the result could be the ID of another document.
   */
  private static String requireValidUnicode(String description, String text) {
    for (var i = 0; i < text.length(); ) {
      var codePoint = text.codePointAt(i);
      if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
        throw new IllegalArgumentException(
            "%s has an unpaired surrogate at index %d".formatted(description, i));
      }
      i += Character.charCount(codePoint);
    }
    return text;
  }

  /**
   * Encodes metadata or a filter. Throws {@link IllegalArgumentException} for content that cannot
   * be encoded.
   */
  public static Fields fields(Map<?, ?> fields) {
    return fields(fields, 0);
  }

  private static Fields fields(Map<?, ?> fields, int level) {
    var message = Fields.newBuilder();
    fields.forEach((name, value) ->
        message.addFields(
            Field.newBuilder()
                .setName(requireValidUnicode("a field name", String.valueOf(name)))
                .setValue(value(String.valueOf(name), value, level + 1))));
    return message.build();
  }

  private static Value value(String field, @Nullable Object value, int level) {
    if (level > MAX_DEPTH) {
      throw new IllegalArgumentException(
          "filter is nested more than " + MAX_DEPTH + " levels deep");
    }
    var message = Value.newBuilder();
    if (value instanceof String text) {
      message.setText(requireValidUnicode("field \"" + field + "\"", text));
    } else if (value instanceof Double number) {
      message.setNumber(number);
    } else if (value instanceof Long number) {
      message.setInteger(number);
    } else if (value instanceof Boolean bool) {
      message.setBoolean(bool);
    } else if (value instanceof Map<?, ?> map) {
      message.setObject(fields(map, level));
    } else if (value instanceof List<?> values) {
      message.getListBuilder();
      values.forEach(
          element -> message.getListBuilder().addValues(value(field, element, level + 1)));
    } else if (value != null) {
      throw new AssertionError("MetadataValues did not convert " + value.getClass());
    }
    return message.build();
  }

  static Document document(io.quorate.proto.v1.Document document) {
    var vector = new float[document.getVectorCount()];
    for (var i = 0; i < vector.length; i++) {
      vector[i] = document.getVector(i);
    }
    var metadata = object(document.getMetadata());
    var stored =
        Document.stored(
            document.getId(),
            vector,
            metadata,
            document.getVersion(),
            document.getRevision(),
            document.getCreateRevision());
    if (document.getVectorOmitted()) {
      stored = stored.withVectorOmitted();
    }
    return document.getMetadataOmitted() ? stored.withMetadataOmitted() : stored;
  }

  private static Map<String, @Nullable Object> object(Fields fields) {
    var object = new TreeMap<String, @Nullable Object>();
    fields.getFieldsList().forEach(field -> object.put(field.getName(), value(field.getValue())));
    return object;
  }

  private static @Nullable Object value(Value value) {
    return switch (value.getKindCase()) {
      case TEXT -> value.getText();
      case INTEGER -> value.getInteger();
      case NUMBER -> value.getNumber();
      case BOOLEAN -> value.getBoolean();
      case LIST -> {
        var list = new ArrayList<@Nullable Object>();
        value.getList().getValuesList().forEach(element -> list.add(value(element)));
        yield list;
      }
      case OBJECT -> object(value.getObject());
      case KIND_NOT_SET -> null;
    };
  }

  static SearchResult result(io.quorate.proto.v1.SearchResult result, ResponseHeader header) {
    return new Results.SearchResult(
        result.getHitsList().stream()
            .<SearchResult.Hit>map(hit ->
                new Results.Hit(
                    document(hit.getDocument()),
                    hit.getScore(),
                    hit.getDistance(),
                    hit.getHighlightsList().stream().map(DocumentCodec::excerpt).toList()))
            .toList(),
        result.getExact(),
        result.hasExplanation()
            ? Optional.of(explanation(result.getExplanation()))
            : Optional.empty(),
        header);
  }

  private static SearchExplanation explanation(io.quorate.proto.v1.SearchExplanation explanation) {
    return new Results.SearchExplanation(
        switch (explanation.getMethod()) {
          case SEARCH_METHOD_TEXT -> SearchExplanation.Method.TEXT;
          case SEARCH_METHOD_EXACT_SCAN -> SearchExplanation.Method.EXACT_SCAN;
          case SEARCH_METHOD_GRAPH -> SearchExplanation.Method.GRAPH;
          case SEARCH_METHOD_QUANTIZED_GRAPH -> SearchExplanation.Method.QUANTIZED_GRAPH;
          case UNRECOGNIZED -> SearchExplanation.Method.UNKNOWN;
        },
        explanation.getReason(),
        explanation.getVectorsCompared(),
        explanation.getCandidates(),
        explanation.hasFilter()
            ? Optional.of(explanation(explanation.getFilter()))
            : Optional.empty());
  }

  static QueryExplanation explanation(io.quorate.proto.v1.QueryExplanation explanation) {
    return new Results.QueryExplanation(
        explanation.getPlan(),
        explanation.getDocumentsExamined(),
        explanation.getIndexEntriesExamined());
  }

  private static SearchResult.Highlight excerpt(Highlight excerpt) {
    return new Results.Highlight(
        excerpt.getField(),
        excerpt.getFragmentsList().stream()
            .<SearchResult.Fragment>map(
                piece -> new Results.Fragment(piece.getText(), piece.getMatch()))
            .toList());
  }
}
