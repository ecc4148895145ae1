package io.quorate.harness.drill;

import io.quorate.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/** The output file of a drill report, with the format chosen by its extension. */
public record ReportFile(Path path, Function<DrillReport, String> formatter) {

  /**
   * Returns the report file for a path, or empty if the extension is unsupported or the parent
   * directory does not exist.
   */
  public static Optional<ReportFile> of(Path path) {
    var directory = path.toAbsolutePath().getParent();
    if (directory == null || !Files.isDirectory(directory)) return Optional.empty();
    var name = path.toString();
    if (name.endsWith(".html")) return Optional.of(new ReportFile(path, ReportHtml::of));
    if (name.endsWith(".json")) return Optional.of(new ReportFile(path, ReportFile::json));
    return Optional.empty();
  }

  private static String json(DrillReport report) {
    return Json.text(ReportJson.of(report)) + "\n";
  }

  public void write(DrillReport report) throws IOException {
    Files.writeString(path, formatter.apply(report));
  }
}
