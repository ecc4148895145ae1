package io.quorate.server.http.v1;

import static io.quorate.server.http.route.JsonFields.orEmpty;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.proto.v1.Fields;
import io.quorate.server.api.DocumentJson;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the JSON fields that the routes for documents have in common. */
final class DocumentFields {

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
}
