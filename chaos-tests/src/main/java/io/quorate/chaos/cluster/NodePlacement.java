package io.quorate.chaos.cluster;

import io.quorate.harness.os.PortAllocator;
import java.util.List;

/** Assigns network locations to the nodes of a cluster. */
public interface NodePlacement {
  /** Runs all nodes on the loopback interface, and gives each node a block of ten free ports. */
  NodePlacement LOOPBACK = number -> new Location("127.0.0.1", PortAllocator.block(), List.of());

  /** Allocates the location of the node with the given 1-based number. */
  Location allocate(int number);

  /**
   * The network location of one node.
   *
   * @param prefix the command prefix that starts a process at this location, such as {@code ip
   *     netns exec}
   */
  record Location(String host, int basePort, List<String> prefix) {
    public Location {
      prefix = List.copyOf(prefix);
    }
  }
}
