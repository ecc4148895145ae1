package io.quorate.server.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.command.Filter;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.math.BigDecimal;
import java.math.MathContext;

/** Converts documents, their metadata and filters to and from JSON. */
public final class DocumentJson {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  /**
   * A nesting depth that no valid metadata or filter reaches, but that protobuf can still parse
   * when a request is forwarded. The exact limits are checked later.
   */
  private static final int MAX_DEPTH = 24;

  private DocumentJson() {}

  /**
   * Converts a document's ID, metadata and vector to JSON. The version and log indexes are omitted.
   */
  public static ObjectNode of(Document document) {
    ObjectNode json = JSON.objectNode().put("id", document.getId());
    json.set("metadata", of(document.getMetadata()));
    if (document.getVectorCount() > 0) {
      ArrayNode vector = json.putArray("vector");
      document.getVectorList().forEach(vector::add);
    }
    return json;
  }

  public static ObjectNode of(Fields fields) {
    ObjectNode json = JSON.objectNode();
    fields.getFieldsList().forEach(field -> json.set(field.getName(), of(field.getValue())));
    return json;
  }

  private static JsonNode of(Value value) {
    return switch (value.getKindCase()) {
      case TEXT -> JSON.textNode(value.getText());
      case INTEGER -> JSON.numberNode(value.getInteger());
      case NUMBER -> JSON.numberNode(value.getNumber());
      case BOOLEAN -> JSON.booleanNode(value.getBoolean());
      case LIST -> {
        ArrayNode list = JSON.arrayNode();
        value.getList().getValuesList().forEach(element -> list.add(of(element)));
        yield list;
      }
      case OBJECT -> of(value.getObject());
      case KIND_NOT_SET -> JSON.nullNode();
    };
  }

  /**
   * Converts metadata or a filter from JSON.
   *
   * @param json a JSON object
   * @throws RequestException if a number fits neither a 64-bit integer nor a double, or if the JSON
   *     is nested too deeply
   */
  public static Fields fields(JsonNode json) {
    return fields(json, 0);
  }

  private static Fields fields(JsonNode json, int depth) {
    var fields = Fields.newBuilder();
    json.properties()
        .forEach(field ->
            fields.addFields(
                Field.newBuilder()
                    .setName(field.getKey())
                    .setValue(value(field.getValue(), depth))));
    return fields.build();
  }

  private static Value value(JsonNode json, int depth) {
    if (depth > MAX_DEPTH) {
      throw RequestException.invalid(
          "metadata may be nested at most %d levels deep, and a filter at most %d"
              .formatted(Limits.METADATA_DEPTH, Filter.MAX_LEVELS));
    }
    var value = Value.newBuilder();
    if (json.isTextual()) {
      value.setText(json.textValue());
    } else if (json.canConvertToLong() && json.isIntegralNumber()) {
      value.setInteger(json.longValue());
    } else if (json.isIntegralNumber()) {
      throw RequestException.invalid(
          "%s does not fit in a 64-bit integer; write it as a string".formatted(json.asText()));
    } else if (json.isNumber()) {
      setDecimal(value, json.decimalValue());
    } else if (json.isBoolean()) {
      value.setBoolean(json.booleanValue());
    } else if (json.isArray()) {
      value.getListBuilder();
      json.forEach(element -> value.getListBuilder().addValues(value(element, depth + 1)));
    } else if (json.isObject()) {
      value.setObject(fields(json, depth + 1));
    }
    return value.build();
  }

  /**
   * Stores a JSON decimal number in a protobuf value, as a double, or as a 64-bit integer if it is
   * a whole number that a double cannot represent. Any other number with up to 17 significant
   * digits is rounded to the nearest double. A longer one is accepted only if its digits match the
   * exact value of a double.
   */
  private static void setDecimal(Value.Builder value, BigDecimal decimal) {
    double nearest = decimal.doubleValue();
    BigDecimal digits = decimal.stripTrailingZeros();
    boolean finite = Double.isFinite(nearest);
    if (finite
        && new BigDecimal(nearest).round(new MathContext(digits.precision())).compareTo(digits)
            == 0) {
      value.setNumber(nearest);
    } else if (digits.scale() <= 0 && Math.abs(nearest) < 0x1p63) {
      value.setInteger(digits.longValueExact());
    } else if (finite && nearest != 0 && digits.precision() <= 17) {
      value.setNumber(nearest);
    } else {
      throw RequestException.invalid(
          decimal + " does not fit a double; round it, or write it as a string");
    }
  }
}
