package io.quorate.store;

import io.quorate.command.Entry;
import io.quorate.command.TermIndex;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;

/**
 * A directory that contains a complete copy of the state: hard links to the database files, and a
 * manifest that lists their names, sizes and CRC32C checksums. The manifest is a text file:
 *
 * <pre>
 * quorate-snapshot 1                    format of the state and of this manifest
 * applied 3 812
 * file 000012.sst 48211 9f3c0a11
 * …
 * crc32c 1d00af37                       checksum of all preceding lines
 * </pre>
 *
 * @param directory the directory that contains the files
 * @param format the {@linkplain RocksStore#format format} of the state
 * @param applied the log position of the state
 * @param files the files sorted by name, excluding the manifest
 */
public record Checkpoint(
    Path directory, int format, TermIndex applied, List<CheckpointFile> files) {
  /** The file name of the manifest. */
  public static final String MANIFEST = "snapshot.manifest";

  /** The manifest entry for one file, which must be directly inside the checkpoint directory. */
  public record CheckpointFile(String name, long sizeBytes, int crc32c) {
    public CheckpointFile {
      if (!name.matches("[A-Za-z0-9][A-Za-z0-9_.-]*")) {
        throw new CorruptStateException(
            "snapshot contains invalid file name \""
                + name
                + "\"; expected a plain name without a path");
      }
    }

    void checkCrc32c(Path path, int foundCrc32c) {
      if (foundCrc32c != crc32c) {
        throw new CorruptStateException(
            String.format(Locale.ROOT, "%s has CRC32C %x; expected %x", path, foundCrc32c, crc32c));
      }
    }
  }

  public Checkpoint {
    files = List.copyOf(files);
  }

  public long sizeBytes() {
    return files.stream().mapToLong(CheckpointFile::sizeBytes).sum();
  }

  /**
   * Creates a checkpoint of the store's current contents, flushing in-memory data first. The
   * directory must not exist.
   */
  public static Checkpoint create(RocksStore store, Path directory) {
    store.linkFiles(directory);
    // Read the format and the log position from the new checkpoint, because the live store may have
    // applied more entries in the meantime.
    int format;
    TermIndex applied;
    try (RocksStore copy = RocksStore.openReadOnly(directory)) {
      format = copy.format();
      applied = AppliedPosition.read(copy.get(ColumnFamily.META, Keyspace.APPLIED_KEY)).applied();
    }
    try {
      var checkpoint = new Checkpoint(directory, format, applied, filesIn(directory));
      Files.writeString(directory.resolve(MANIFEST), checkpoint.manifest());
      DurableFiles.syncAll(directory);
      return checkpoint;
    } catch (IOException e) {
      throw StorageErrors.of("writing " + directory.resolve(MANIFEST), e);
    }
  }

  private static List<CheckpointFile> filesIn(Path directory) throws IOException {
    var files = new ArrayList<CheckpointFile>();
    try (var listed = Files.list(directory)) {
      for (Path file : listed.sorted().toList()) {
        String name = file.getFileName().toString();
        if (name.startsWith("LOG")
            || name.equals("LOCK")
            || name.equals("IDENTITY")
            || name.endsWith(".log")) {
          Files.delete(file);
        } else {
          files.add(new CheckpointFile(name, Files.size(file), crc32c(file)));
        }
      }
    }
    return files;
  }

  private String manifest() {
    var text = new StringBuilder("quorate-snapshot " + format + "\n");
    text.append("applied ").append(applied.term()).append(' ').append(applied.index()).append('\n');
    for (CheckpointFile file : files) {
      text.append("file ").append(file.name()).append(' ').append(file.sizeBytes()).append(' ');
      text.append(Integer.toHexString(file.crc32c())).append('\n');
    }
    return text + "crc32c " + Integer.toHexString(crc32c(text.toString())) + "\n";
  }

  /**
   * Reads a checkpoint's manifest without verifying the files.
   *
   * @throws CorruptStateException if the manifest is missing or corrupt
   * @throws UnknownFormatException if the manifest was written by a newer version
   */
  public static Checkpoint read(Path directory) {
    Path manifest = directory.resolve(MANIFEST);
    String text;
    try {
      if (Files.notExists(manifest)) {
        throw new CorruptStateException(
            manifest + " is missing: the directory is not a complete snapshot");
      }
      text = Files.readString(manifest);
    } catch (IOException e) {
      throw StorageErrors.of("reading " + manifest, e);
    }
    String first = text.substring(0, Math.max(0, text.indexOf('\n')));
    if (!first.matches("quorate-snapshot \\d{1,9}")) {
      throw new CorruptStateException(manifest + " does not start with a format version");
    }
    int format = Integer.parseInt(first.substring("quorate-snapshot ".length()));
    if (format > Entry.VERSION) {
      throw new UnknownFormatException(manifest.toString(), format, Entry.VERSION);
    }
    int end = text.lastIndexOf("crc32c ");
    if (end < 0
        || !text.substring(end)
            .equals("crc32c " + Integer.toHexString(crc32c(text.substring(0, end))) + "\n")) {
      throw new CorruptStateException(manifest + " does not match its own checksum");
    }
    TermIndex applied = TermIndex.NONE;
    var files = new ArrayList<CheckpointFile>();
    for (String line : text.substring(0, end).lines().skip(1).toList()) {
      List<String> tokens = List.of(line.split(" ", -1));
      switch (tokens.getFirst()) {
        case "applied" ->
            applied = new TermIndex(Long.parseLong(tokens.get(1)), Long.parseLong(tokens.get(2)));
        case "file" ->
            files.add(
                new CheckpointFile(
                    tokens.get(1),
                    Long.parseLong(tokens.get(2)),
                    Integer.parseUnsignedInt(tokens.get(3), 16)));
        default ->
            throw new CorruptStateException(
                manifest + " contains an unrecognized line: \"" + line + "\"");
      }
    }
    return new Checkpoint(directory, format, applied, files);
  }

  /**
   * Verifies the size and checksum of every file against the manifest.
   *
   * @throws CorruptStateException if a file is missing or differs; the message names the first such
   *     file
   */
  public void verify() {
    for (CheckpointFile file : files) {
      Path path = directory.resolve(file.name());
      try {
        if (Files.notExists(path)) {
          throw new CorruptStateException(path + " is missing");
        }
        if (Files.size(path) != file.sizeBytes()) {
          throw new CorruptStateException(
              path + " has " + Files.size(path) + " bytes; expected " + file.sizeBytes());
        }
        file.checkCrc32c(path, crc32c(path));
      } catch (IOException e) {
        throw StorageErrors.of("reading " + path, e);
      }
    }
  }

  /** Returns the CRC32C checksum of a file's contents. */
  public static int crc32c(Path file) throws IOException {
    var crc = new CRC32C();
    var buffer = new byte[256 * 1024];
    try (InputStream in = Files.newInputStream(file)) {
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        crc.update(buffer, 0, read);
      }
    }
    return (int) crc.getValue();
  }

  private static int crc32c(String text) {
    var crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return (int) crc.getValue();
  }
}
