package io.quorate.cli.local;

import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The {@code --data} option, which selects a local cluster by its directory. */
public final class DataDirectoryOption {
  private static final Path DEFAULT = Path.of(".quorate");

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Directory of the local cluster (default: .quorate in the working directory).")
  private Path directory = DEFAULT;

  public boolean isDefault() {
    return directory.equals(DEFAULT);
  }

  public Path path() {
    return directory.toAbsolutePath().normalize();
  }
}
