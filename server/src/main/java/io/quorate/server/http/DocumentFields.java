package io.quorate.server.http;

import static io.quorate.server.http.JsonFields.orEmpty;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.ReadReply;
import io.quorate.server.api.DocumentJson;
import io.quorate.server.api.RequestException;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the JSON fields that the routes for documents have in common. */
final class DocumentFields {
  static final String FILTER =
      "a filter on metadata, for example {\"lang\": \"en\", \"year\": {\"$gte\": 2020}}; default:"
          + " all documents";
  static final String VECTORS = "whether to include the documents' vectors; default: false";
  static final String VECTOR_OMITTED =
      "true if the document has a vector that was not requested; such a document cannot be written"
          + " back as is";
  static final String PAGE = "the value of \"next_page\" in the previous response";
  static final String NEXT_PAGE = "the token for the next page; absent on the last page";

  private DocumentFields() {}

  /** Converts metadata or a filter. Null is the same as an empty object. */
  static Fields fields(@Nullable ObjectNode json) {
    return json == null ? Fields.getDefaultInstance() : DocumentJson.fields(json);
  }

  static List<Float> vector(@Nullable List<Double> numbers) {
    return orEmpty(numbers).stream().map(Double::floatValue).toList();
  }

  static @Nullable ObjectNode metadataOf(Document document) {
    return document.getMetadataOmitted() ? null : DocumentJson.of(document.getMetadata());
  }

  static @Nullable List<Float> vectorOf(Document document) {
    return document.getVectorCount() == 0 ? null : document.getVectorList();
  }

  static @Nullable Boolean vectorOmittedOf(Document document) {
    return document.getVectorOmitted() ? true : null;
  }

  static ByteString page(@Nullable String text) {
    try {
      return ByteString.copyFrom(Base64.getUrlDecoder().decode(orEmpty(text)));
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid("\"page\" must be the next_page value of a previous response");
    }
  }

  static @Nullable String nextPage(DocumentList list) {
    return list.getNextPage().isEmpty()
        ? null
        : Base64.getUrlEncoder().withoutPadding().encodeToString(list.getNextPage().toByteArray());
  }

  /** Returns the only document of a read by ID, or throws NOT_FOUND. */
  static Document single(ReadReply reply, String collection, String id) {
    if (reply.getDocuments().getDocumentsCount() == 0) {
      throw RequestException.notFound(
          "document " + id + " does not exist in collection " + collection);
    }
    return reply.getDocuments().getDocuments(0);
  }
}
