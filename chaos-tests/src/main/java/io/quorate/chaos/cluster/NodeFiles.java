package io.quorate.chaos.cluster;

import io.quorate.harness.os.LogFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The directory of one node, which contains its configuration file, log file and data directory.
 */
public record NodeFiles(Path directory) {
  Path config() {
    return directory.resolve("node.yaml");
  }

  Path data() {
    return directory.resolve("data");
  }

  LogFile log() {
    return new LogFile(directory.resolve("node.log"));
  }

  void create(String name, NodePlacement.Location place, String members, String preset) {
    var text =
        """
        cluster: quorate
        node: {name: %s, data_dir: "%s"}
        listen: {host: %s, base_port: %d}
        advertise_host: %s
        members: [%s]
        preset: %s
        """
            .formatted(name, data(), place.host(), place.basePort(), place.host(), members, preset);
    try {
      Files.createDirectories(data());
      Files.writeString(config(), text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
