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
 * Records the progress of an import in a file, so that the import can be resumed. Stores the number
 * of leading pairs that were imported, and their checksum.
 */
final class ImportJournal {
  /**
   * A resume point: the first {@code pairs} pairs have been imported.
   *
   * @param checksum the checksum of those pairs, which allows the input to be edited after the
   *     resume point but not before it
   */
  record Checkpoint(long pairs, long checksum) {}

  private final Optional<Path> file;

  /** Creates a journal. If {@code file} is empty, progress is not recorded. */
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
      // An invalid file is reported by the exception below.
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
