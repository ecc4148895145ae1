package io.quorate.cli.data;

import dev.hardwood.HardwoodContext;
import dev.hardwood.InputFile;
import dev.hardwood.metadata.CompressionCodec;
import dev.hardwood.metadata.LogicalType;
import dev.hardwood.metadata.LogicalType.TimestampType;
import dev.hardwood.metadata.PhysicalType;
import dev.hardwood.reader.ColumnReader;
import dev.hardwood.reader.ColumnReaders;
import dev.hardwood.reader.ParquetFileReader;
import dev.hardwood.schema.ColumnProjection;
import dev.hardwood.schema.ColumnSchema;
import dev.hardwood.schema.SchemaNode.GroupNode;
import dev.hardwood.schema.SchemaNode.PrimitiveNode;
import io.quorate.cli.CommandFailure;
import io.quorate.client.Document;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Reads documents from a Parquet file. One column holds the document IDs, and another holds the
 * vectors. All other columns become metadata fields, as do the fields of a struct column named
 * {@code metadata}. This class uses the Parquet library's column API, which needs far less memory
 * than the row API.
 */
final class ParquetDocumentReader implements DocumentSource {
  /** The number of rows per batch. The reader keeps several batches of each column in memory. */
  private static final int BATCH_SIZE = 64;

  /**
   * The Parquet compression codecs that can be read. The other codecs need libraries that are not
   * bundled.
   */
  private static final Set<CompressionCodec> SUPPORTED_CODECS =
      EnumSet.of(
          CompressionCodec.UNCOMPRESSED,
          CompressionCodec.SNAPPY,
          CompressionCodec.GZIP,
          CompressionCodec.ZSTD);

  /** A fixed-width timestamp format, so that timestamps sort correctly as strings. */
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd'T'HH:mm:ss")
          .appendFraction(ChronoField.NANO_OF_SECOND, 9, 9, true)
          .toFormatter(Locale.ROOT);

  private static final DateTimeFormatter TIME_OF_DAY =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSSSSSSSS", Locale.ROOT);

  /**
   * The Parquet library's logger, whose level is raised to hide INFO messages about CPU features.
   * This strong reference keeps the logger and its level from being garbage collected.
   */
  private static final Logger LIBRARY_LOGGER = Logger.getLogger("dev.hardwood");

  private final String name;
  private final HardwoodContext context = HardwoodContext.create(1);
  private final ParquetFileReader file;
  private final ColumnReaders rows;
  private final List<Column> columns = new ArrayList<>();
  private final @Nullable Column idColumn;
  private final @Nullable Column vectorColumn;

  /** The current row within the batch. */
  private int row = -1;

  private int rowsInBatch;

  /** The current row within the file, counted from 0. */
  private long number = -1;

  /**
   * Opens the file and checks its schema.
   *
   * @param needsVectors whether a file without a vector column is rejected
   */
  ParquetDocumentReader(Path path, DocImportOptions options, boolean needsVectors)
      throws IOException {
    LIBRARY_LOGGER.setLevel(Level.WARNING);
    this.name = path.toString();
    try {
      this.file = ParquetFileReader.open(InputFile.of(path), context);
      this.rows = file.buildColumnReaders(ColumnProjection.all()).batchSize(BATCH_SIZE).build();
    } catch (IOException | RuntimeException e) {
      context.close();
      throw e;
    }
    try {
      checkCompression();
      for (var i = 0; i < rows.getColumnCount(); i++) {
        var column = new Column(rows.getColumnReader(i));
        column.check();
        columns.add(column);
      }
      idColumn = find(options.idColumn, "id");
      vectorColumn = find(options.vectorColumn, "vector");
      checkNames();
      if (vectorColumn == null && needsVectors) throw missingVectorColumn();
    } catch (CommandFailure e) {
      close();
      throw e;
    }
  }

  /**
   * Returns the column whose name the user gave as {@code option}. If {@code option} is null,
   * returns the column named {@code defaultName}, or null if the file has no such column.
   */
  private @Nullable Column find(@Nullable String option, String defaultName) {
    var wanted = option == null ? defaultName : option;
    var found = columns.stream().filter(column -> column.path.equals(wanted)).toList();
    if (found.size() > 1) throw invalid("has two columns with the name " + wanted);
    if (found.isEmpty() && option != null) {
      throw invalid("has no column %s; its columns are %s".formatted(option, columnNames()));
    }
    return found.isEmpty() ? null : found.getFirst();
  }

  private void checkNames() {
    var names = new HashSet<String>();
    for (var column : columns) {
      if (isMetadata(column) && !names.add(column.name)) {
        throw invalid("has two columns with the name " + column.name);
      }
    }
  }

  private boolean isMetadata(Column column) {
    return !column.equals(idColumn) && !column.equals(vectorColumn);
  }

  private CommandFailure missingVectorColumn() {
    var candidate =
        columns.stream().filter(Column::isNumberList).map(column -> column.path).findFirst();
    return invalid(
        "has no column named vector (its columns are %s); use --vector-column %s, or --allow-missing-vectors to import only metadata"
            .formatted(columnNames(), candidate.orElse("NAME")));
  }

  private String columnNames() {
    return String.join(", ", columns.stream().map(column -> column.path).toList());
  }

  private void checkCompression() {
    for (var group : file.getFileMetaData().rowGroups()) {
      for (var column : group.columns()) {
        var codec = column.metaData().codec();
        if (!SUPPORTED_CODECS.contains(codec)) {
          throw invalid(
              "is compressed with %s; write it with one of %s".formatted(codec, SUPPORTED_CODECS));
        }
      }
    }
  }

  private CommandFailure invalid(String reason) {
    return CommandFailure.usage(name + " " + reason);
  }

  @Override
  public Optional<Item> next() {
    if (!advance()) return Optional.empty();
    var id = idColumn == null ? Long.toString(number) : id(idColumn.value(row));
    var numbers = vectorColumn == null ? null : vectorColumn.value(row);
    var vector = numbers == null ? new float[0] : numbers(numbers);
    var metadata = new TreeMap<String, Object>();
    for (var column : columns) {
      var value = isMetadata(column) ? column.value(row) : null;
      if (value != null) metadata.put(column.name, value);
    }
    return Optional.of(
        new Item(
            Document.of(id, vector, metadata), 4 * vector.length + metadata.toString().length()));
  }

  @Override
  public void skip() {
    advance();
  }

  @Override
  public String position() {
    return name + ": row " + number;
  }

  /** Moves to the next row, and returns false at the end of the file. */
  private boolean advance() {
    if (row + 1 == rowsInBatch) {
      if (!hasMore()) return false;
      rowsInBatch = rows.getRecordCount();
      row = -1;
      columns.forEach(Column::loadBatch);
    }
    row++;
    number++;
    return true;
  }

  private String id(@Nullable Object value) {
    if (value == null) throw invalid("has no id in row " + number);
    if (value instanceof String || value instanceof Long) return value.toString();
    throw invalid(
        "has the id %s in row %d; an id must be a string or an integer".formatted(value, number));
  }

  private boolean hasMore() {
    try {
      return rows.nextBatch();
    } catch (RuntimeException e) {
      // Catch every runtime exception, because a corrupt file can make the Parquet library throw
      // any of them.
      throw invalid("cannot be read after row %d: %s".formatted(number, e.getMessage()));
    }
  }

  private float[] numbers(Object value) {
    if (!(value instanceof List<?> list))
      throw invalid("has vectors that are not lists of numbers");
    var vector = new float[list.size()];
    for (var i = 0; i < vector.length; i++) {
      if (!(list.get(i) instanceof Number component)) {
        throw invalid("has a vector in row " + number + " with a non-numeric element");
      }
      vector[i] = component.floatValue();
    }
    return vector;
  }

  @Override
  public void close() throws IOException {
    rows.close();
    file.close();
    context.close();
  }

  /** One column of the current batch. Each row holds a single value or a list of values. */
  private final class Column {
    private final ColumnReader reader;
    private final ColumnSchema schema;

    /** The name of the document metadata field in which this column's values are stored. */
    private final String name;

    /** The name that refers to this column in {@code --id-column} and {@code --vector-column}. */
    private final String path;

    private final boolean inMetadataStruct;
    private Object values = List.of();

    Column(ColumnReader reader) {
      this.reader = reader;
      this.schema = reader.getColumnSchema();
      var topLevel = schema.fieldPath().topLevelName();
      this.inMetadataStruct = topLevel.equals("metadata") && metadataStruct().isPresent();
      this.name = inMetadataStruct ? schema.fieldPath().elements().get(1) : topLevel;
      this.path = inMetadataStruct ? "metadata." + name : name;
    }

    void check() {
      var leaf = schema.fieldPath();
      if (schema.type() == PhysicalType.BYTE_ARRAY && schema.logicalType() == null) {
        throw invalid("has binary data in column %s; convert it to strings".formatted(leaf));
      }
      if (!isValueOrList() || !isSupported()) {
        throw invalid("has an unsupported type in column %s; remove the column".formatted(leaf));
      }
    }

    /**
     * Returns whether the column holds scalars or flat lists. Maps and structs are unsupported,
     * because their values would be meaningless without their keys or field names.
     */
    private boolean isValueOrList() {
      var parent =
          inMetadataStruct ? metadataStruct().orElseThrow() : file.getFileSchema().getRootNode();
      return schema.maxRepetitionLevel() <= 1
          && parent.children().stream()
              .filter(child -> child.name().equals(name))
              .allMatch(
                  child ->
                      child instanceof PrimitiveNode
                          || (child instanceof GroupNode group
                              && group.getListElement() instanceof PrimitiveNode));
    }

    private Optional<GroupNode> metadataStruct() {
      return file.getFileSchema().getRootNode().children().stream()
          .filter(node -> node.name().equals("metadata") && node instanceof GroupNode)
          .map(GroupNode.class::cast)
          .filter(group -> group.isStruct() && group.maxRepetitionLevel() == 0)
          .findFirst();
    }

    boolean isNumberList() {
      return schema.maxRepetitionLevel() > 0
          && schema.type() != PhysicalType.BYTE_ARRAY
          && schema.type() != PhysicalType.BOOLEAN;
    }

    private boolean isSupported() {
      return switch (schema.type()) {
        case INT96 -> false;
        case FIXED_LEN_BYTE_ARRAY -> schema.logicalType() instanceof LogicalType.Float16Type;
        case BYTE_ARRAY ->
            schema.logicalType() instanceof LogicalType.StringType
                || schema.logicalType() instanceof LogicalType.EnumType
                || schema.logicalType() instanceof LogicalType.JsonType;
        default -> !(schema.logicalType() instanceof LogicalType.DecimalType);
      };
    }

    void loadBatch() {
      values =
          switch (schema.type()) {
            case BOOLEAN -> reader.getBooleans();
            case INT32 -> reader.getInts();
            case INT64 -> reader.getLongs();
            case FLOAT -> reader.getFloats();
            case DOUBLE -> reader.getDoubles();
            default -> reader.getBinaries();
          };
    }

    @Nullable Object value(int row) {
      if (schema.maxRepetitionLevel() == 0) return scalar(row);
      // Use the innermost nesting level, because the list may be inside a struct.
      var layer = reader.getLayerCount() - 1;
      for (var i = 0; i <= layer; i++) {
        if (reader.getLayerValidity(i).isNull(row)) return null;
      }
      var offsets = reader.getLayerOffsets(layer);
      var list = new ArrayList<@Nullable Object>();
      for (var i = offsets[row]; i < offsets[row + 1]; i++) list.add(scalar(i));
      return list;
    }

    private @Nullable Object scalar(int index) {
      if (reader.getLeafValidity().isNull(index)) return null;
      return switch (values) {
        case boolean[] all -> all[index];
        case int[] all ->
            convertInteger(isUnsigned() ? Integer.toUnsignedLong(all[index]) : all[index]);
        case long[] all -> convertInteger(all[index]);
        case float[] all -> all[index];
        case double[] all -> all[index];
        case byte[][] all ->
            schema.type() == PhysicalType.BYTE_ARRAY ? text(all[index]) : float16(all[index]);
        default -> throw new IllegalStateException("unexpected array type for column values");
      };
    }

    private String text(byte[] bytes) {
      try {
        return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      } catch (CharacterCodingException e) {
        throw invalid("has invalid UTF-8 in row %d of column %s".formatted(number, path));
      }
    }

    private static Float float16(byte[] littleEndian) {
      return Float.float16ToFloat((short) (littleEndian[1] << 8 | (littleEndian[0] & 0xff)));
    }

    private boolean isUnsigned() {
      return schema.logicalType() instanceof LogicalType.IntType type && !type.isSigned();
    }

    /**
     * Converts an integer according to the column's logical type. Dates and times become ISO 8601
     * strings.
     */
    private Object convertInteger(long number) {
      return switch (schema.logicalType()) {
        case LogicalType.DateType _ -> LocalDate.ofEpochDay(number).toString();
        case TimestampType time ->
            TIME.format(Instant.EPOCH.plus(number, unit(time.unit())).atOffset(ZoneOffset.UTC))
                + (time.isAdjustedToUTC() ? "Z" : "");
        case LogicalType.TimeType time ->
            TIME_OF_DAY.format(LocalTime.MIDNIGHT.plus(number, unit(time.unit())));
        case null, default -> number < 0 && isUnsigned() ? unsignedToString(number) : number;
      };
    }

    private String unsignedToString(long number) {
      var digits = Long.toUnsignedString(number);
      if (!equals(idColumn)) {
        throw invalid("has %s in column %s; the maximum is 2^63 - 1".formatted(digits, name));
      }
      return digits;
    }

    private ChronoUnit unit(LogicalType.TimeUnit unit) {
      return switch (unit) {
        case MILLIS -> ChronoUnit.MILLIS;
        case MICROS -> ChronoUnit.MICROS;
        case NANOS -> ChronoUnit.NANOS;
      };
    }
  }
}
