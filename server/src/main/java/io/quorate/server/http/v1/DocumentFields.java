package io.quorate.server.http.v1;

import static io.quorate.server.http.route.JsonFields.orEmpty;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Floats;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.server.api.DocumentJson;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the JSON fields that the routes for documents have in common. */
final class DocumentFields {

  static final String PAGE = "the value of \"next_page\" in the previous response";
  static final String NEXT_PAGE = "the token for the next page; absent on the last page";
  static final String VECTOR_BASE64 =
      "the vector as little-endian 32-bit floats in base64, instead of \"vector\"";

  private DocumentFields() {}

  /** Converts metadata or a filter. Null is the same as an empty object. */
  static Fields fields(@Nullable ObjectNode json) {
    return json == null ? Fields.getDefaultInstance() : DocumentJson.fields(json);
  }

  /** Converts the field {@code vector} or {@code vector_base64}. Without either, it is empty. */
  static List<Float> vector(@Nullable List<Double> numbers, @Nullable String base64) {
    if (base64 == null) {
      return orEmpty(numbers).stream().map(Double::floatValue).toList();
    }
    if (numbers != null) {
      throw HttpException.invalid("\"vector\" and \"vector_base64\" cannot be combined");
    }
    ByteString bytes = JsonFields.decodeBase64("vector_base64", base64);
    if (bytes.size() % Float.BYTES != 0) {
      throw HttpException.invalid(
          "\"vector_base64\" must contain 4 bytes per dimension; found %d bytes"
              .formatted(bytes.size()));
    }
    var vector = new float[bytes.size() / Float.BYTES];
    bytes.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer().get(vector);
    return Floats.asList(vector);
  }

  /** Returns a document's vector in the form of the field {@code vector_base64}. */
  static String vectorBase64(Document document) {
    ByteBuffer bytes =
        ByteBuffer.allocate(document.getVectorCount() * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (int i = 0; i < document.getVectorCount(); i++) {
      bytes.putFloat(document.getVector(i));
    }
    return Base64.getEncoder().encodeToString(bytes.array());
  }
}
