package io.quorate.chaos;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The environments for the Python client that {@code chaos-tests/lab/install-tools} creates. */
public enum PythonEnvironment {
  /** Current libraries. */
  CURRENT("python"),

  /** The oldest httpx that the client allows, with its oldest httpcore, and anyio 3. */
  OLDEST("python-oldest");

  private final String directory;

  PythonEnvironment(String directory) {
    this.directory = directory;
  }

  /** Returns the interpreter, and fails the test if it is not installed. */
  public Path python() {
    var python = Path.of("target", directory, "bin", "python").toAbsolutePath();
    Privileged.require(
        "the Python client",
        Files.isExecutable(python) ? Optional.empty() : Optional.of(python + " is not installed"));
    return python;
  }
}
