package io.quorate.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes JSON as plain values: maps, lists, strings, numbers, booleans and null. Uses
 * Jackson's streaming API, because initializing an object mapper takes longer than many commands
 * do.
 */
public final class Json {
  public static final JsonFactory FACTORY = new JsonFactory();

  private Json() {}

  /** A JSON object under construction; its fields keep the order in which they were added. */
  public static final class Fields {
    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    /** Adds a field. An optional value is unwrapped, and is null if it is empty. */
    public Fields add(String name, @Nullable Object value) {
      switch (value) {
        case Optional<?> optional -> add(name, optional.orElse(null));
        case OptionalLong number ->
            fields.put(name, number.isPresent() ? number.getAsLong() : null);
        case Fields nested -> fields.put(name, nested.asMap());
        case null, default -> fields.put(name, value);
      }
      return this;
    }

    public Fields addAll(Fields others) {
      fields.putAll(others.fields);
      return this;
    }

    public Map<String, @Nullable Object> asMap() {
      return fields;
    }
  }

  public static Fields fields() {
    return new Fields();
  }

  /** Serializes a value as one line of JSON, without a line terminator. */
  public static String text(@Nullable Object value) {
    var text = new StringWriter();
    try (var generator = FACTORY.createGenerator(text)) {
      write(generator, value);
    } catch (IOException e) {
      // This cannot happen, because a StringWriter never throws an IOException.
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }

  /**
   * Reads one document into maps, lists, strings, longs, doubles, booleans and null. A number that
   * a double may not preserve is read as a {@link BigDecimal}.
   *
   * @throws JsonProcessingException when it is not JSON; its message names line and column
   */
  public static @Nullable Object parse(String text) throws JsonProcessingException {
    try (var parser = FACTORY.createParser(text)) {
      parser.nextToken();
      var value = read(parser);
      if (parser.nextToken() != null) {
        throw new JsonParseException(parser, "expected the end after one JSON value");
      }
      return value;
    } catch (JsonProcessingException e) {
      throw e;
    } catch (IOException e) {
      // This cannot happen, because parsing a String performs no I/O.
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the parse error's message without Jackson's description of the input source. */
  public static String reason(JsonProcessingException e) {
    return e.getOriginalMessage().replaceFirst(" \\([^()]*\\[Source: .*", "");
  }

  /**
   * Reads the value that starts at the parser's current token, and leaves the parser at the value's
   * last token.
   */
  public static @Nullable Object read(JsonParser parser) throws IOException {
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        var map = new LinkedHashMap<String, @Nullable Object>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
          var name = parser.currentName();
          if (map.containsKey(name)) {
            throw new JsonParseException(parser, "duplicate field \"" + name + "\"");
          }
          parser.nextToken();
          map.put(name, read(parser));
        }
        yield map;
      }
      case START_ARRAY -> {
        var list = new ArrayList<@Nullable Object>();
        while (parser.nextToken() != JsonToken.END_ARRAY) list.add(read(parser));
        yield list;
      }
      case VALUE_NUMBER_INT -> parser.getLongValue();
      case VALUE_NUMBER_FLOAT -> decimal(parser);
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      case VALUE_NULL -> null;
      case VALUE_STRING -> parser.getText();
      case null, default -> throw new JsonParseException(parser, "expected a JSON value");
    };
  }

  /**
   * Reads a decimal as a double if it has at most 17 significant digits, the most that a printed
   * double needs, and as a {@link BigDecimal} if a double could lose information.
   */
  private static Number decimal(JsonParser parser) throws IOException {
    var text = parser.getText();
    var digits = 0;
    for (var i = 0; i < text.length() && Character.toLowerCase(text.charAt(i)) != 'e'; i++) {
      if (text.charAt(i) >= (digits == 0 ? '1' : '0')) digits++;
    }
    var number = Double.parseDouble(text);
    var magnitude = Math.abs(number);
    var mayBeLong = magnitude >= 0x1p53 && magnitude < 0x1p63;
    if (digits == 0 || (digits <= 17 && number != 0 && Double.isFinite(number) && !mayBeLong)) {
      return number;
    }
    try {
      var exact = new BigDecimal(text);
      // The printed form of a large double, such as 1.0E18, stays a double.
      return mayBeLong && exact.compareTo(BigDecimal.valueOf(number)) == 0
          ? Double.valueOf(number)
          : exact;
    } catch (NumberFormatException e) {
      throw new JsonParseException(parser, "number " + text + " is out of range", e);
    }
  }

  /** Writes a value at the generator's position. */
  public static void write(JsonGenerator generator, @Nullable Object value) throws IOException {
    switch (value) {
      case null -> generator.writeNull();
      case Fields fields -> write(generator, fields.asMap());
      case Map<?, ?> map -> {
        generator.writeStartObject();
        for (var field : map.entrySet()) {
          generator.writeFieldName(String.valueOf(field.getKey()));
          write(generator, field.getValue());
        }
        generator.writeEndObject();
      }
      case List<?> list -> {
        generator.writeStartArray();
        for (var element : list) write(generator, element);
        generator.writeEndArray();
      }
      case Boolean flag -> generator.writeBoolean(flag);
      case Integer number -> generator.writeNumber(number);
      case Long number -> generator.writeNumber(number);
      case Double number -> generator.writeNumber(number);
      case BigDecimal number -> generator.writeNumber(number);
      default -> generator.writeString(value.toString());
    }
  }
}
