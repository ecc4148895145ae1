package io.quorate.cli.data;

import com.google.common.io.CountingInputStream;
import io.quorate.cli.CommandFailure;
import io.quorate.client.Document;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the input files of an import in order, one at a time. A document without an ID gets its
 * position in the entire input, counted from 0, so a resumed import assigns the same IDs. Not
 * thread-safe.
 */
final class DocumentFiles implements DocumentSource {
  private static final String STDIN = "-";

  /**
   * One input file.
   *
   * @param size the size in bytes, or NaN for stdin or a pipe
   */
  record Input(String name, Format format, double size) {}

  private final List<Input> inputs;
  private final InputStream stdin;
  private final DocImportOptions options;
  private final boolean needsVectors;
  private final double totalBytes;

  /** The columns named by options that have not been found in any input so far. */
  private final Set<String> unseen;

  private int index;
  private DocumentSource current;
  private DoubleSupplier bytesOfCurrent = () -> 0;
  private double bytesOfEarlier;
  private long number;

  /** Whether the documents have IDs; null before the first document. */
  private @Nullable Boolean hasIds;

  /**
   * Opens the first input.
   *
   * @param inputs at least one input
   * @param needsVectors whether a Parquet file without a vector column is rejected
   */
  DocumentFiles(
      List<Input> inputs, InputStream stdin, DocImportOptions options, boolean needsVectors)
      throws IOException {
    this.inputs = inputs;
    this.stdin = stdin;
    this.options = options;
    this.needsVectors = needsVectors;
    unseen = options.namedColumns();
    totalBytes = inputs.stream().mapToDouble(Input::size).sum();
    current = open(inputs.getFirst());
  }

  /**
   * Resolves file and directory names.
   *
   * @param format the format of every file, or null to infer it from the names
   * @param ignored receives the files in a directory that have no known format, or are sidecars
   */
  static List<Input> resolve(List<String> names, @Nullable Format format, Consumer<Path> ignored)
      throws IOException {
    var inputs = new ArrayList<Input>();
    for (var name : names) {
      if (!name.equals(STDIN) && Files.isDirectory(Path.of(name))) {
        for (var file : list(Path.of(name), format != null, ignored)) {
          inputs.add(input(file.toString(), format));
        }
      } else {
        inputs.add(input(name, format));
      }
    }
    return inputs;
  }

  private static List<Path> list(Path directory, boolean anyName, Consumer<Path> ignored)
      throws IOException {
    var files = new ArrayList<Path>();
    try (var entries = Files.list(directory)) {
      for (var entry : entries.sorted().toList()) {
        var name = String.valueOf(entry.getFileName());
        // Spark and Hadoop write markers and checksums, such as _SUCCESS, next to the data.
        if (name.startsWith(".") || name.startsWith("_")) continue;
        if (Files.isDirectory(entry)) {
          var advice =
              name.contains("=")
                  ? "the files of a partitioned data set lack the partition columns, so rewrite it"
                      + " without partitions"
                  : "name the files or subdirectories to import";
          throw CommandFailure.usage(
              "%s contains the subdirectory %s; %s".formatted(directory, name, advice));
        }
        if (anyName || Format.of(name).isPresent()) files.add(entry);
        else ignored.accept(entry);
      }
    }
    if (files.isEmpty()) {
      throw CommandFailure.usage(
          directory + " has no files of a known format; use --format to read all of its files");
    }
    if (!anyName && !files.stream().allMatch(DocumentFiles::mayBeSidecar)) {
      files.stream().filter(DocumentFiles::mayBeSidecar).forEach(ignored);
      files.removeIf(DocumentFiles::mayBeSidecar);
    }
    return files;
  }

  /** Data sets describe their shards in files such as dataset_info.json and stats.csv. */
  private static boolean mayBeSidecar(Path file) {
    return FileEncodings.uncompressedName(file.toString()).matches(".*\\.(json|csv|tsv)");
  }

  private static Input input(String name, @Nullable Format given) throws IOException {
    var format = given == null ? Format.of(name).orElse(Format.JSONL) : given;
    if (format == Format.JSON) format = Format.JSONL;
    if (name.equals(STDIN)) return new Input(name, format, Double.NaN);
    var size = (double) Files.size(Path.of(name));
    return new Input(name, format, ExportOutput.isOrdinaryFile(Path.of(name)) ? size : Double.NaN);
  }

  private DocumentSource open(Input input) throws IOException {
    if (input.name().equals(STDIN))
      return DocumentSource.of("stdin", stdin, input.format(), options);
    var path = Path.of(input.name());
    if (input.format() == Format.PARQUET) {
      var reader = new ParquetDocumentReader(path, options, needsVectors);
      bytesOfCurrent = () -> reader.fractionRead() * input.size();
      return reader;
    }
    var in = new CountingInputStream(Files.newInputStream(path));
    bytesOfCurrent = () -> (double) in.getCount();
    try {
      return DocumentSource.of(input.name(), in, input.format(), options);
    } catch (IOException | RuntimeException e) {
      in.close();
      throw e;
    }
  }

  /**
   * Reads ahead until each column that an option names has appeared, and fails if one never does. A
   * pipe cannot be read twice; see {@link #checkColumnsOfPipe}.
   */
  static void checkColumns(List<Input> inputs, DocImportOptions options) throws IOException {
    if (inputs.stream().anyMatch(it -> it.format() != Format.JSONL || Double.isNaN(it.size()))) {
      return;
    }
    try (var files = new DocumentFiles(inputs, InputStream.nullInputStream(), options, false)) {
      while (!files.unseen.isEmpty() && files.skip()) files.unseen.removeIf(files.current::hasSeen);
    }
  }

  /**
   * Fails if the only input is a pipe, and its first rows lack a column that an option names. With
   * further inputs, which may have the column, the import fails only when it reaches the end.
   */
  void checkColumnsOfPipe() throws IOException {
    if (inputs.size() == 1
        && Double.isNaN(totalBytes)
        && current instanceof JsonDocumentReader reader) {
      reader.readAhead();
    }
  }

  /** Opens the next input, or returns false if there is none. */
  private boolean advance() throws IOException {
    unseen.removeIf(current::hasSeen);
    if (index + 1 == inputs.size()) {
      if (unseen.isEmpty() || number == 0) return false;
      throw CommandFailure.usage(
          "no valid row of the input has a field named \"%s\"; correct or remove the option that names it"
              .formatted(unseen.iterator().next()));
    }
    var finished = current;
    current = open(inputs.get(index + 1));
    bytesOfEarlier += inputs.get(index++).size();
    finished.close();
    return true;
  }

  /** Returns the part of the input that has been read, from 0 to 1, or NaN if it is unknown. */
  double fractionRead() {
    return (bytesOfEarlier + bytesOfCurrent.getAsDouble()) / totalBytes;
  }

  @Override
  public Optional<Item> next() throws IOException {
    var item = current.next();
    while (item.isEmpty() && advance()) item = current.next();
    return item.map(this::assignId);
  }

  private Item assignId(Item item) {
    var row = number++;
    if (item.problem() != null) return item;
    if (hasIds != null && hasIds != item.hasId()) {
      throw CommandFailure.usage(
          position() + ": only some of the files have IDs; import the others separately");
    }
    hasIds = item.hasId();
    return item.map(read -> {
      var id = options.idPrefix + (item.hasId() ? read.id() : Long.toString(row));
      return id.equals(read.id()) ? read : Document.of(id, read.vector(), read.metadata());
    });
  }

  @Override
  public boolean skip() throws IOException {
    while (!current.skip()) {
      if (!advance()) return false;
    }
    number++;
    return true;
  }

  @Override
  public Optional<ExportHeader> header() {
    return current.header();
  }

  @Override
  public String position() {
    return current.position();
  }

  @Override
  public void close() throws IOException {
    current.close();
  }
}
