package io.quorate.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Changes one field of a protobuf message at a time. Unlike changes to the encoded bytes, this
 * always yields a message that the server can parse.
 */
final class MessageMutator {
  private static final List<Long> INTEGERS =
      List.of(0L, 1L, 2L, -1L, 1_001L, 1L << 31, (1L << 31) - 1, Long.MAX_VALUE, Long.MIN_VALUE);
  private static final List<Double> NUMBERS =
      List.of(0.0, -0.0, 1.0, -1.0, 1e-45, 3e38, Double.NaN, Double.POSITIVE_INFINITY);
  private static final List<String> STRINGS =
      List.of("", "\0", "*", "a", "n", "t", "$in", "app", "apq", "secret", "secret/a", "\uffff");

  /**
   * Maps the request fields whose values cannot be guessed to the response fields that have them.
   */
  private static final Map<String, String> OPAQUE_FIELDS =
      Map.of(
          "cursor",
          "cursor",
          "page",
          "next_page",
          "token",
          "token",
          "after",
          "token",
          "snapshot_id",
          "snapshot_id");

  /** The latest value of each of those response fields, whichever role received it. */
  private static final Map<String, Object> OBSERVED = new HashMap<>();

  private final Random random;

  MessageMutator(long seed) {
    random = new Random(seed);
  }

  /** Remembers the opaque values in a response, for use in later requests. */
  static void observe(Message response) {
    response
        .getAllFields()
        .forEach((field, value) -> {
          if (OPAQUE_FIELDS.containsValue(field.getName())) {
            OBSERVED.put(field.getName(), value);
          } else if (value instanceof Message nested) {
            observe(nested);
          }
        });
  }

  Message mutate(Message message) {
    var present = List.copyOf(message.getAllFields().keySet());
    var all = message.getDescriptorForType().getFields();
    if (all.isEmpty()) return message;
    var field = pick(present.isEmpty() || random.nextInt(4) == 0 ? all : present);
    var builder = message.toBuilder();
    if (random.nextInt(16) == 0) return builder.clearField(field).build();
    if (!field.isRepeated()) {
      return builder.setField(field, change(field, message.getField(field))).build();
    }
    var values = new ArrayList<Object>((List<?>) message.getField(field));
    if (values.isEmpty()) {
      var isMessage = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      values.add(change(field, isMessage ? builder.newBuilderForField(field).build() : ""));
    } else if (random.nextInt(4) == 0) {
      values.add(pick(values));
    } else {
      var index = random.nextInt(values.size());
      values.set(index, change(field, values.get(index)));
    }
    return builder.setField(field, values).build();
  }

  private Object change(FieldDescriptor field, Object value) {
    var observed = OBSERVED.get(OPAQUE_FIELDS.getOrDefault(field.getName(), ""));
    if (observed != null && observed.getClass() == value.getClass() && random.nextBoolean()) {
      return observed;
    }
    return switch (field.getJavaType()) {
      case MESSAGE -> mutate((Message) value);
      case BOOLEAN -> random.nextBoolean();
      case INT -> Integer.valueOf(pick(INTEGERS).intValue());
      case LONG -> pick(INTEGERS);
      case FLOAT -> Float.valueOf(pick(NUMBERS).floatValue());
      case DOUBLE -> pick(NUMBERS);
      case STRING -> text();
      case BYTE_STRING -> ByteString.copyFromUtf8(text());
      case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown(random.nextInt(-1, 8));
    };
  }

  private String text() {
    return pick(STRINGS).repeat(random.nextInt(16) == 0 ? 5_000 : 1);
  }

  <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
