package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.client.Document;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads documents sequentially from a file or stream. Not thread-safe. */
interface DocumentSource extends Closeable {
  /**
   * A document read from the input.
   *
   * @param bytes the approximate size of the document in a write request
   */
  record Item(Document document, int bytes) {
    static Item of(long id, float[] vector) {
      return new Item(Document.of(Long.toString(id)).withVector(vector), 4 * vector.length);
    }
  }

  /**
   * Returns the next document, or empty at the end of the input.
   *
   * @throws CommandFailure if the document is malformed; the message includes its position
   */
  Optional<Item> next() throws IOException;

  /** Skips the next document in the input. The skipped document does not have to be valid. */
  default void skip() throws IOException {
    next();
  }

  /**
   * Returns the file name and the line or row number of the most recently read document, for use in
   * error messages.
   */
  String position();

  /** The supported input formats. */
  enum Format {
    /** One JSON document per line: {@code {"id", "metadata", "vector"}}. */
    JSONL,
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

    static Format of(String file) {
      var name = file.toLowerCase(Locale.ROOT);
      if (name.endsWith(".parquet")) return PARQUET;
      if (name.endsWith(".npy")) return NPY;
      if (name.endsWith(".fvecs")) return FVECS;
      return name.endsWith("-ubyte") || name.endsWith(".idx") ? IDX : JSONL;
    }
  }

  /**
   * Opens a file of documents in the given format. If the format has no document IDs, the vectors
   * are given sequential IDs starting at 0.
   */
  static DocumentSource open(
      Path file, Format format, DocImportOptions options, boolean needsVectors) throws IOException {
    return format == Format.PARQUET
        ? new ParquetDocumentReader(file, options, needsVectors)
        : of(file.toString(), Files.newInputStream(file), format);
  }

  /** Returns a source that reads from a stream. Closing the source closes the stream. */
  static DocumentSource of(String name, InputStream in, Format format) throws IOException {
    return switch (format) {
      case JSONL -> new Lines(name, in);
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

  /** Reads JSON Lines, skipping blank lines. */
  final class Lines implements DocumentSource {
    private static final String FORMATS =
        "the input is read as JSONL unless its name or --format selects parquet, npy, fvecs or idx";

    private final String name;
    private final BufferedReader lines;
    private long number;

    Lines(String name, InputStream in) {
      this.name = name;
      // Pass an explicit decoder so that invalid UTF-8 causes an error instead of being replaced.
      lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8.newDecoder()));
    }

    @Override
    public Optional<Item> next() throws IOException {
      var line = nextLine();
      if (line == null) return Optional.empty();
      if (number == 1 && !line.stripLeading().startsWith("{")) {
        throw malformed(name, number, "expected a JSON object; " + FORMATS);
      }
      return Optional.of(new Item(DocumentParser.document(position() + ":", line), line.length()));
    }

    @Override
    public void skip() throws IOException {
      nextLine();
    }

    @Override
    public String position() {
      return name + ":" + number;
    }

    private @Nullable String nextLine() throws IOException {
      try {
        for (var line = lines.readLine(); line != null; line = lines.readLine()) {
          number++;
          if (!line.isBlank()) return line;
        }
        return null;
      } catch (CharacterCodingException e) {
        // The reader decodes ahead, so the invalid bytes may be on a later line.
        throw malformed(name, number + 1, "this line or a later one is not UTF-8; " + FORMATS);
      }
    }

    @Override
    public void close() throws IOException {
      lines.close();
    }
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
        return Optional.of(Item.of(number++, vector));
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
        return Optional.of(Item.of(number++, vector));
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
