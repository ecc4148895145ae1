package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.Optional;

/**
 * Records the progress of {@code kv import} in a file, so that an interrupted import can be
 * resumed. The file stores how many key-value pairs from the start of the input have been imported,
 * and a checksum of those pairs.
 */
final class ImportJournal {
  /**
   * The point from which an interrupted import resumes. The first {@code pairs} key-value pairs of
   * the input have been imported.
   *
   * @param checksum the checksum of the imported pairs, used to detect whether that part of the
   *     input has changed since
   */
  record Checkpoint(long pairs, long checksum) {}

  private final Optional<Path> file;

  /**
   * Creates a journal that saves import progress to the given file. If no file is given, progress
   * is not recorded.
   */
  ImportJournal(Optional<Path> file) {
    this.file = file;
  }

  Checkpoint read() throws IOException {
    if (file.isEmpty() || !Files.exists(file.get())) return new Checkpoint(0, 0);
    try {
      if (Json.parse(Files.readString(file.get())) instanceof Map<?, ?> map
          && map.get("pairs") instanceof Long pairs
          && map.get("checksum") instanceof Long checksum) {
        return new Checkpoint(pairs, checksum);
      }
    } catch (com.fasterxml.jackson.core.JsonProcessingException e) {
      // The progress file is invalid. Fall through to the exception below, which reports this.
    }
    throw CommandFailure.failed(
        file.get() + " is not a valid import progress file; use --restart to start over");
  }

  void write(Checkpoint checkpoint) throws IOException {
    if (file.isEmpty()) return;
    var next = file.get().resolveSibling(file.get().getFileName() + ".next");
    Files.writeString(
        next,
        Json.text(
                Json.fields()
                    .add("pairs", checkpoint.pairs())
                    .add("checksum", checkpoint.checksum()))
            + "\n");
    Files.move(next, file.get(), StandardCopyOption.ATOMIC_MOVE);
  }

  void delete() throws IOException {
    if (file.isPresent()) Files.deleteIfExists(file.get());
  }

  @Override
  public String toString() {
    return file.map(Path::toString).orElse("nothing");
  }
}
