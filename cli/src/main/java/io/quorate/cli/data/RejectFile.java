package io.quorate.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.CommandFailure;
import io.quorate.json.Json;
import io.quorate.server.api.ExceptionMessages;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lists the invalid rows of an import, as one line of JSON each. Not thread-safe. */
final class RejectFile implements Closeable {
  private static final String LINE_START = "{\"position\":";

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
          throw alreadyExists(path);
        }
      }
      removeIncompleteLine(path);
    }
    out = Files.newOutputStream(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  private static CommandFailure alreadyExists(Path path) {
    return CommandFailure.usage(
        path + " already exists; remove it, or choose another --reject-file");
  }

  /** Removes the part of a line that a full disk has left. The import lists its row again. */
  private static void removeIncompleteLine(Path path) throws IOException {
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      var start = file.length();
      for (; start > 0; start--) {
        file.seek(start - 1);
        if (file.read() == '\n') break;
      }
      var prefix = new byte[(int) Math.min(LINE_START.length(), file.length() - start)];
      file.seek(start);
      file.readFully(prefix);
      if (!LINE_START.startsWith(new String(prefix, UTF_8))) throw alreadyExists(path);
      file.setLength(start);
    }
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
