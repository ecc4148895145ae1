package io.quorate.harness.local;

import java.nio.file.Path;

/** The directory that holds a node's configuration file, data directory and log file. */
public record NodeDirectory(Path path) {
  public Path config() {
    return path.resolve("quorate.yaml");
  }

  public Path data() {
    return path.resolve("data");
  }

  public Path log() {
    return path.resolve("node.log");
  }
}
