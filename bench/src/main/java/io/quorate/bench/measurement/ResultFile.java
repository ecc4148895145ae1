package io.quorate.bench.measurement;

import io.quorate.json.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** Saves JSON results. Benchmarks do so after each row, so an interrupted run keeps its results. */
public final class ResultFile {
  private ResultFile() {}

  /**
   * Prints the header for a benchmark in another language, given its command and data directory.
   */
  public static void main(String[] arguments) throws IOException {
    System.out.println(Json.text(header(arguments[0], MachineInfo.of(Path.of(arguments[1])))));
  }

  /** Returns the fields that identify a run that begins now. The script supplies the commit. */
  public static Json.Fields header(String command, MachineInfo machine) {
    return Json.fields()
        .add("command", command)
        .add("began", Instant.now().truncatedTo(ChronoUnit.SECONDS).toString())
        .add("head", System.getProperty("bench.head"))
        .add("machine", machine.json());
  }

  /** Atomically replaces the file with the document. */
  public static void write(Path file, Json.Fields document) {
    try {
      var temporary = file.resolveSibling(file.getFileName() + ".tmp");
      Files.writeString(temporary, Json.text(document) + "\n");
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
