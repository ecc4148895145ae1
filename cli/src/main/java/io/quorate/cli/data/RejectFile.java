package io.quorate.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.CommandFailure;
import io.quorate.json.Json;
import io.quorate.server.api.ExceptionMessages;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lists the invalid rows of an import, as one line of JSON each. Not thread-safe. */
final class RejectFile implements Closeable {
  private final Path path;
  private final OutputStream out;
  private long count;

  /**
   * Opens the file.
   *
   * @param resumes whether the import continues an earlier one, whose rows the file may contain
   */
  RejectFile(Path path, boolean resumes, List<DocumentFiles.Input> inputs) throws IOException {
    this.path = path;
    if (Files.isRegularFile(path) && Files.size(path) > 0) {
      for (var input : inputs) {
        var file = Path.of(input.name());
        if (!resumes || (Files.exists(file) && Files.isSameFile(file, path))) {
          throw CommandFailure.usage(
              path + " already exists; remove it, or choose another --reject-file");
        }
      }
    }
    out = Files.newOutputStream(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  /** Adds a row, with its content unless that is null. */
  void add(String position, String message, @Nullable Object content) {
    var reason = message.startsWith(position) ? message.substring(position.length()) : message;
    var line =
        Json.fields().add("position", position).add("reason", reason.replaceFirst("^[: ]+", ""));
    if (content != null) line.add("row", content);
    try {
      out.write((Json.text(line) + "\n").getBytes(UTF_8));
    } catch (IOException e) {
      throw CommandFailure.failed("cannot write " + path + ": " + ExceptionMessages.of(e));
    }
    count++;
  }

  long count() {
    return count;
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
