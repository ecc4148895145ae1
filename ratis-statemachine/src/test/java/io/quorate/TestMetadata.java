package io.quorate;

import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Converts maps, lists and scalars to metadata or filters. */
public final class TestMetadata {
  private TestMetadata() {}

  public static Value value(@Nullable Object value) {
    var wire = Value.newBuilder();
    switch (value) {
      case null -> {}
      case String text -> wire.setText(text);
      case Long number -> wire.setInteger(number);
      case Integer number -> wire.setInteger(number);
      case Double number -> wire.setNumber(number);
      case Boolean flag -> wire.setBoolean(flag);
      case List<?> list -> {
        wire.getListBuilder();
        list.forEach(element -> wire.getListBuilder().addValues(value(element)));
      }
      case Map<?, ?> map -> wire.setObject(fields(map));
      default -> throw new IllegalArgumentException(value.toString());
    }
    return wire.build();
  }

  public static Fields fields(Map<?, ?> map) {
    var fields = Fields.newBuilder();
    new TreeMap<>(map)
        .forEach((name, value) ->
            fields.addFields(Field.newBuilder().setName(name.toString()).setValue(value(value))));
    return fields.build();
  }
}
