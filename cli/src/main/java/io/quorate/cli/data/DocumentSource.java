package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.client.Document;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Reads documents sequentially from a file or stream. Not thread-safe. */
interface DocumentSource extends Closeable {
  // The limits on the rows that a source keeps in memory to examine their columns.
  int MAX_ROWS_AHEAD = 1_000;
  int MAX_CHARS_AHEAD = 16 << 20;

  /**
   * A row of the input. A row that is invalid does not prevent reading the next one.
   *
   * @param parsed the row's document, which is meaningless if there is a problem
   * @param hasId whether the input provides the document's ID
   * @param content the row as a line of JSON or a list of cells; null in a binary format
   * @param problem why the row is invalid, starting with its position; null if it is valid
   */
  record Item(
      Document parsed, boolean hasId, @Nullable Object content, @Nullable CommandFailure problem) {
    Item(Document parsed, boolean hasId) {
      this(parsed, hasId, null, null);
    }

    static Item of(float[] vector) {
      return new Item(Document.of("").withVector(vector), false);
    }

    /** Converts a row, which is invalid if the conversion throws a {@link CommandFailure}. */
    static Item convert(@Nullable Object content, Supplier<Item> conversion) {
      try {
        var item = conversion.get();
        return new Item(item.parsed, item.hasId, content, null);
      } catch (CommandFailure e) {
        return new Item(Document.of(""), false, content, e);
      }
    }

    /** Returns the document, or throws the row's problem. */
    Document document() {
      if (problem != null) throw problem;
      return parsed;
    }

    Item map(UnaryOperator<Document> change) {
      return convert(content, () -> new Item(change.apply(document()), hasId));
    }
  }

  /**
   * Returns the next row, or empty at the end of the input.
   *
   * @throws CommandFailure if the rest of the input cannot be read; the message has the position
   */
  Optional<Item> next() throws IOException;

  /**
   * Skips the next document, which does not have to be valid. Returns false at the end of the
   * input.
   */
  default boolean skip() throws IOException {
    return next().isPresent();
  }

  /**
   * Returns whether a row so far had a column that an option names. A source with a schema checks
   * the options when it is opened instead.
   */
  default boolean hasSeen(String column) {
    return true;
  }

  /** Returns the header of the file that is being read, if {@code doc export} wrote it. */
  default Optional<ExportHeader> header() {
    return Optional.empty();
  }

  /**
   * Returns the file name and the line or row number of the most recently read document, for use in
   * error messages.
   */
  String position();

  /** The supported input formats. */
  enum Format {
    /** One JSON object per line, or an array of objects. */
    JSONL,
    /** A synonym of {@link #JSONL} for {@code --format}. */
    JSON,
    /** Comma-separated values (RFC 4180) with a header. */
    CSV,
    /** Like {@link #CSV}, but separated by tabs. */
    TSV,
    /**
     * A sequence of vectors. Each vector is stored as its dimension followed by its components, all
     * as 4-byte little-endian numbers.
     */
    FVECS,
    /**
     * The IDX format of the MNIST data set, which holds one array of bytes or floats. The array's
     * first dimension is the number of vectors.
     */
    IDX,
    /** Apache Parquet, with one document per row. */
    PARQUET,
    /** A two-dimensional NumPy array, with one vector per row. */
    NPY;

    /** Returns the format that a file name indicates, if any. */
    static Optional<Format> of(String file) {
      var name = FileEncodings.uncompressedName(file);
      if (name.matches(".*\\.(jsonl?|ndjson)")) return Optional.of(JSONL);
      if (name.endsWith(".csv")) return Optional.of(CSV);
      if (name.endsWith(".tsv")) return Optional.of(TSV);
      if (name.endsWith(".parquet")) return Optional.of(PARQUET);
      if (name.endsWith(".npy")) return Optional.of(NPY);
      if (name.endsWith(".fvecs")) return Optional.of(FVECS);
      return name.endsWith("-ubyte") || name.endsWith(".idx") ? Optional.of(IDX) : Optional.empty();
    }
  }

  /** Returns a source that reads from a stream. Closing the source closes the stream. */
  static DocumentSource of(String name, InputStream stream, Format format, DocImportOptions options)
      throws IOException {
    var in = FileEncodings.decompress(name, stream);
    return switch (format) {
      case JSONL, JSON -> new JsonDocumentReader(name, FileEncodings.utf8(in), options);
      case CSV, TSV -> new CsvDocumentReader(name, FileEncodings.utf8(in), format, options);
      case FVECS -> new Fvecs(name, new DataInputStream(new BufferedInputStream(in)));
      case IDX -> Idx.open(name, new DataInputStream(new BufferedInputStream(in)));
      case NPY -> new NpyVectorReader(name, new BufferedInputStream(in));
      case PARQUET ->
          throw CommandFailure.usage(
              "Parquet requires random access; specify a file instead of " + name);
    };
  }

  private static CommandFailure malformed(String name, long number, String reason) {
    return CommandFailure.usage("%s:%d: %s".formatted(name, number, reason));
  }

  /** Reads vectors in the {@link Format#FVECS} format. */
  final class Fvecs implements DocumentSource {
    private final String name;
    private final DataInputStream in;
    private long number;

    Fvecs(String name, DataInputStream in) {
      this.name = name;
      this.in = in;
    }

    @Override
    public Optional<Item> next() throws IOException {
      var first = in.read();
      if (first < 0) return Optional.empty();
      try {
        var dimension = first | in.read() << 8 | in.read() << 16 | in.read() << 24;
        if (dimension < 1 || dimension > 4096) {
          throw malformed(
              name, number, "vector has " + dimension + " dimensions; expected 1 to 4096");
        }
        var vector = new float[dimension];
        for (var i = 0; i < dimension; i++) {
          vector[i] = Float.intBitsToFloat(Integer.reverseBytes(in.readInt()));
        }
        number++;
        return Optional.of(Item.of(vector));
      } catch (EOFException e) {
        throw malformed(name, number, "the file ends within a vector");
      }
    }

    @Override
    public String position() {
      return name + ": row " + (number - 1);
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }

  /** Reads vectors in the {@link Format#IDX} format. */
  final class Idx implements DocumentSource {
    private static final int BYTES = 8;
    private static final int FLOATS = 13;

    private final String name;
    private final DataInputStream in;
    private final boolean bytes;
    private final int count;
    private final int dimension;
    private int number;

    private Idx(String name, DataInputStream in, boolean bytes, int count, int dimension) {
      this.name = name;
      this.in = in;
      this.bytes = bytes;
      this.count = count;
      this.dimension = dimension;
    }

    private static Idx open(String name, DataInputStream in) throws IOException {
      try {
        var magic = in.readInt();
        var type = magic >> 8;
        var count = in.readInt();
        var dimension = 1L;
        for (var i = 1; i < (magic & 0xff); i++) dimension *= in.readInt();
        if ((type != BYTES && type != FLOATS) || dimension < 1 || dimension > 4096) {
          throw malformed(
              name,
              0,
              "expected an IDX file of bytes or floats with 1 to 4096 dimensions per vector");
        }
        return new Idx(name, in, type == BYTES, count, (int) dimension);
      } catch (EOFException e) {
        throw malformed(name, 0, "the file ends within its header");
      }
    }

    @Override
    public Optional<Item> next() throws IOException {
      if (number == count) {
        if (in.read() >= 0)
          throw malformed(name, number, "the file has data after its last vector");
        return Optional.empty();
      }
      try {
        var vector = new float[dimension];
        for (var i = 0; i < dimension; i++) {
          vector[i] = bytes ? in.readUnsignedByte() : in.readFloat();
        }
        number++;
        return Optional.of(Item.of(vector));
      } catch (EOFException e) {
        throw malformed(name, number, "the file ends within a vector");
      }
    }

    @Override
    public String position() {
      return name + ": row " + (number - 1);
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }
}
