package io.quorate.cli.data;

import dev.hardwood.HardwoodContext;
import dev.hardwood.InputFile;
import dev.hardwood.metadata.CompressionCodec;
import dev.hardwood.metadata.RowGroup;
import dev.hardwood.reader.ColumnReaders;
import dev.hardwood.reader.ParquetFileReader;
import io.quorate.cli.CommandFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Reads one document from each row of a Parquet file. This class uses the Parquet library's column
 * API, which needs far less memory than the row API. Not thread-safe.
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

  /**
   * The Parquet library's logger, whose level is raised to hide INFO messages about CPU features.
   * This strong reference keeps the logger and its level from being garbage collected.
   */
  private static final Logger LIBRARY_LOGGER = Logger.getLogger("dev.hardwood");

  private final String name;
  private final DocImportOptions options;
  private final HardwoodContext context = HardwoodContext.create(1);
  private final ParquetFileReader file;
  private final long rowCount;
  private final ParquetColumns columns;
  private final @Nullable PandasRangeIndex rangeIndex;
  private final boolean hasIds;
  private @Nullable ColumnReaders readers;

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
    this.options = options;
    try {
      file = ParquetFileReader.open(InputFile.of(path), context);
    } catch (IOException | RuntimeException e) {
      context.close();
      throw invalid("cannot be read as Parquet: " + e.getMessage());
    }
    try {
      var footer = file.getFileMetaData();
      rowCount = footer.rowGroups().stream().mapToLong(RowGroup::numRows).sum();
      checkCompression();
      columns = new ParquetColumns(file.getFileSchema(), this::isExcluded);
      rangeIndex =
          PandasRangeIndex.find(footer.keyValueMetadata())
              .filter(index -> !columns.has(index.name()))
              .orElse(null);
      checkOptions(needsVectors);
      hasIds = isRead(options.idColumn());
    } catch (IllegalArgumentException e) {
      close();
      throw invalid(String.valueOf(e.getMessage()));
    }
  }

  private boolean isExcluded(String path) {
    // pandas stores an index without a name, which has only row labels, in such a column.
    return options.excluded.contains(path)
        || (path.matches("__index_level_\\d+__") && !path.equals(options.idColumn()));
  }

  private boolean exists(String path) {
    return columns.has(path) || (rangeIndex != null && rangeIndex.name().equals(path));
  }

  private boolean isRead(String path) {
    return exists(path) && !isExcluded(path);
  }

  private void checkOptions(boolean needsVectors) {
    var names = String.join(", ", columns.names());
    for (var path : options.namedColumns()) {
      if (!exists(path)) {
        throw new IllegalArgumentException(
            "has no column %s; its columns are %s".formatted(path, names));
      }
    }
    if (needsVectors && !isRead(options.vectorColumn())) {
      throw new IllegalArgumentException(
          "has no column named vector (its columns are %s); use --vector-column %s, or --allow-missing-vectors to import only metadata"
              .formatted(names, columns.firstNumberList().orElse("NAME")));
    }
    if (rangeIndex != null && isRead(rangeIndex.name()) && rangeIndex.length() != rowCount) {
      throw new IllegalArgumentException(
          "has %d rows, but its pandas index has %d; write it with index=True, or use --exclude-column %s"
              .formatted(rowCount, rangeIndex.length(), rangeIndex.name()));
    }
  }

  private void checkCompression() {
    for (var group : file.getFileMetaData().rowGroups()) {
      for (var column : group.columns()) {
        var codec = column.metaData().codec();
        if (!SUPPORTED_CODECS.contains(codec)) {
          throw new IllegalArgumentException(
              "is compressed with %s; write it with one of %s".formatted(codec, SUPPORTED_CODECS));
        }
      }
    }
  }

  private CommandFailure invalid(String reason) {
    return CommandFailure.usage(name + " " + reason);
  }

  /** Returns the part of the rows that has been read, from 0 to 1. */
  double fractionRead() {
    return (number + 1.0) / Math.max(1, rowCount);
  }

  @Override
  public Optional<Item> next() {
    return skip() ? Optional.of(Item.convert(null, this::toItem)) : Optional.empty();
  }

  private Item toItem() {
    Map<String, @Nullable Object> values;
    try {
      values = columns.row(row);
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(position() + ": " + e.getMessage());
    }
    if (rangeIndex != null && !options.excluded.contains(rangeIndex.name())) {
      values.put(rangeIndex.name(), rangeIndex.valueAt(number));
    }
    return RowMapper.toItem(position(), values, hasIds, options);
  }

  @Override
  public boolean skip() {
    if (row + 1 == rowsInBatch && !nextBatch()) {
      if (number + 1 == rowCount) return false;
      throw invalid("declares %d rows, but %d were read".formatted(rowCount, number + 1));
    }
    row++;
    number++;
    return true;
  }

  private boolean nextBatch() {
    try {
      if (readers == null) {
        readers = file.buildColumnReaders(columns.projection()).batchSize(BATCH_SIZE).build();
      }
      if (!readers.nextBatch()) return false;
      columns.load(readers);
      rowsInBatch = readers.getRecordCount();
      row = -1;
      return true;
    } catch (IOException | RuntimeException e) {
      // Catch every runtime exception, because a corrupt file can make the Parquet library throw
      // any of them.
      throw invalid("cannot be read from row %d: %s".formatted(number + 1, e.getMessage()));
    }
  }

  @Override
  public String position() {
    return name + ": row " + number;
  }

  @Override
  public void close() throws IOException {
    if (readers != null) readers.close();
    file.close();
    context.close();
  }
}
