package io.quorate.bench.peers;

import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The name, directory and ports of one node of a store.
 *
 * @param name the node name, such as {@code n1}
 * @param directory an empty directory for the node's files
 * @param port the first of ten consecutive free ports
 */
public record NodeLocation(String name, Path directory, int port) {
  public static final String HOST = "127.0.0.1";

  private static final int NODES = 3;

  /** Allocates locations for three nodes, with directories under {@code directory}. */
  public static List<NodeLocation> allocateThree(Path directory) throws IOException {
    var locations = new ArrayList<NodeLocation>();
    for (var number = 1; number <= NODES; number++) {
      var name = "n" + number;
      var port = PortAllocator.block();
      locations.add(new NodeLocation(name, Files.createDirectories(directory.resolve(name)), port));
    }
    return List.copyOf(locations);
  }

  /**
   * Returns one of this node's addresses as {@code host:port}. The port is the node's first port
   * plus {@code number}.
   */
  public String address(int number) {
    return HOST + ":" + (port + number);
  }
}
