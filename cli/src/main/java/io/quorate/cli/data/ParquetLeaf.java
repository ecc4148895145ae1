package io.quorate.cli.data;

import dev.hardwood.metadata.LogicalType;
import dev.hardwood.metadata.LogicalType.DecimalType;
import dev.hardwood.metadata.PhysicalType;
import dev.hardwood.reader.ColumnReader;
import dev.hardwood.schema.ColumnSchema;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Converts the values of one primitive Parquet column to types that {@link
 * io.quorate.client.Document} accepts. Throws {@link IllegalArgumentException} for a type or value
 * that cannot be imported. Not thread-safe.
 */
final class ParquetLeaf {
  /** A fixed-width format, so that times sort correctly as strings. */
  private static final DateTimeFormatter TIME_OF_DAY =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSSSSSSSS", Locale.ROOT);

  private static final long JULIAN_DAY_OF_EPOCH = 2_440_588;

  private final ColumnSchema schema;
  private final String path;
  private @Nullable ColumnReader reader;
  private Object values = List.of();

  ParquetLeaf(ColumnSchema schema, String path) {
    this.schema = schema;
    this.path = path;
    if (schema.type() == PhysicalType.BYTE_ARRAY
        || schema.type() == PhysicalType.FIXED_LEN_BYTE_ARRAY) {
      switch (schema.logicalType()) {
        case LogicalType.StringType _,
            LogicalType.EnumType _,
            LogicalType.JsonType _,
            LogicalType.UuidType _,
            LogicalType.Float16Type _,
            DecimalType _ -> {}
        case null -> throw unsupported("binary data", path);
        default -> throw unsupported("an unsupported type", path);
      }
    }
  }

  static IllegalArgumentException unsupported(String what, String path) {
    return new IllegalArgumentException(
        "has %s in column %s; convert it, or use --exclude-column %s".formatted(what, path, path));
  }

  String path() {
    return path;
  }

  boolean isNumberList() {
    return schema.maxRepetitionLevel() == 1
        && schema.type() != PhysicalType.BYTE_ARRAY
        && schema.type() != PhysicalType.BOOLEAN;
  }

  /** Switches to the current batch of a reader. */
  void load(ColumnReader batch) {
    reader = batch;
    values =
        switch (schema.type()) {
          case BOOLEAN -> batch.getBooleans();
          case INT32 -> batch.getInts();
          case INT64 -> batch.getLongs();
          case FLOAT -> batch.getFloats();
          case DOUBLE -> batch.getDoubles();
          default -> batch.getBinaries();
        };
  }

  boolean isNull(int layer, int index) {
    return Objects.requireNonNull(reader).getLayerValidity(layer).isNull(index);
  }

  int[] offsets(int layer) {
    return Objects.requireNonNull(reader).getLayerOffsets(layer);
  }

  @Nullable Object value(int index) {
    if (Objects.requireNonNull(reader).getLeafValidity().isNull(index)) return null;
    return switch (values) {
      case float[] all -> all[index];
      case double[] all -> all[index];
      case boolean[] all -> all[index];
      case int[] all -> integer(isUnsigned() ? Integer.toUnsignedLong(all[index]) : all[index]);
      case long[] all -> integer(all[index]);
      case byte[][] all -> binary(all[index]);
      default -> throw new IllegalStateException("unexpected array type for column values");
    };
  }

  private boolean isUnsigned() {
    return schema.logicalType() instanceof LogicalType.IntType type && !type.isSigned();
  }

  private Object integer(long number) {
    return switch (schema.logicalType()) {
      case DecimalType decimal -> BigDecimal.valueOf(number, decimal.scale());
      case LogicalType.DateType _ -> date(number);
      case LogicalType.TimestampType time -> {
        var instant = Instant.EPOCH.plus(number, unit(time.unit()));
        yield time.isAdjustedToUTC() ? instant : LocalDateTime.ofInstant(instant, ZoneOffset.UTC);
      }
      case LogicalType.TimeType time ->
          TIME_OF_DAY.format(LocalTime.MIDNIGHT.plus(number, unit(time.unit())));
      case null, default ->
          number < 0 && isUnsigned() ? new BigInteger(Long.toUnsignedString(number)) : number;
    };
  }

  private LocalDate date(long epochDay) {
    var date = LocalDate.ofEpochDay(epochDay);
    if (date.getYear() < 0 || date.getYear() > 9999) {
      throw new IllegalArgumentException(
          "field \"%s\" is %s; only the years 0000 to 9999 sort correctly".formatted(path, date));
    }
    return date;
  }

  private static ChronoUnit unit(LogicalType.TimeUnit unit) {
    return switch (unit) {
      case MILLIS -> ChronoUnit.MILLIS;
      case MICROS -> ChronoUnit.MICROS;
      case NANOS -> ChronoUnit.NANOS;
    };
  }

  private Object binary(byte[] bytes) {
    var buffer = ByteBuffer.wrap(bytes);
    if (schema.type() == PhysicalType.INT96) {
      var nanosOfDay = buffer.order(ByteOrder.LITTLE_ENDIAN).getLong();
      return Instant.EPOCH
          .plus(buffer.getInt() - JULIAN_DAY_OF_EPOCH, ChronoUnit.DAYS)
          .plusNanos(nanosOfDay);
    }
    return switch (schema.logicalType()) {
      case LogicalType.Float16Type _ ->
          Float.float16ToFloat(buffer.order(ByteOrder.LITTLE_ENDIAN).getShort());
      case LogicalType.UuidType _ -> new UUID(buffer.getLong(), buffer.getLong()).toString();
      case DecimalType decimal -> new BigDecimal(new BigInteger(bytes), decimal.scale());
      case null, default -> text(buffer);
    };
  }

  private String text(ByteBuffer bytes) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
    } catch (CharacterCodingException e) {
      throw unsupported("invalid UTF-8", path);
    }
  }
}
