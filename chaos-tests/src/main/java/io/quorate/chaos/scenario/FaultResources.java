package io.quorate.chaos.scenario;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.LoopDisk;
import io.quorate.chaos.fault.VirtualNetwork;
import io.quorate.chaos.fault.WallClockSkew;
import io.quorate.chaos.nemesis.FaultMechanism;
import io.quorate.chaos.nemesis.NemesisContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * The network, clocks and disks that a scenario's nemeses need. They are set up before the cluster
 * starts and removed after it stops.
 */
final class FaultResources implements AutoCloseable {
  private static final int DISK_MEGABYTES = 160;
  private static final Path CLOCK = Path.of("target", "chaos", "clock");

  private final Optional<VirtualNetwork> network;
  private final Optional<WallClockSkew> clock;
  private final boolean useLoopDisks;
  private final Map<ClusterNode, LoopDisk> disks = new HashMap<>();

  private FaultResources(
      Optional<VirtualNetwork> network, Optional<WallClockSkew> clock, boolean useLoopDisks) {
    this.network = network;
    this.clock = clock;
    this.useLoopDisks = useLoopDisks;
  }

  static FaultResources of(List<FaultMechanism> mechanisms) throws IOException {
    var clock =
        mechanisms.contains(FaultMechanism.CLOCK)
            ? Optional.of(WallClockSkew.compile(CLOCK))
            : Optional.<WallClockSkew>empty();
    var network =
        mechanisms.contains(FaultMechanism.NETWORK)
            ? Optional.of(VirtualNetwork.create())
            : Optional.<VirtualNetwork>empty();
    var useLoopDisks =
        mechanisms.stream().anyMatch(mechanism -> mechanism.family() == FaultMechanism.DISK);
    return new FaultResources(network, clock, useLoopDisks);
  }

  void configure(ClusterBuilder builder) {
    network.ifPresent(builder::site);
    clock.ifPresent(wallClock -> builder.environment(wallClock::environment));
    if (useLoopDisks) {
      builder.beforeStart(this::mount);
    }
  }

  private void mount(Cluster cluster) {
    for (var node : cluster.nodes()) {
      var image = cluster.directory().resolve(node.name() + ".img");
      // The default reserve would take much of such a small disk.
      node.set("disk.min_free_bytes", "16MiB");
      var disk = LoopDisk.mount(image, node.data(), DISK_MEGABYTES);
      disks.put(node, disk);
      cluster.onClose(disk::close);
    }
  }

  NemesisContext nemesisContext(Cluster cluster, SplittableRandom random) {
    return new NemesisContext(cluster, random, network, disks, clock, new HashSet<>());
  }

  /**
   * Heals the disks and the network after a failed run. A process that is blocked on a frozen or
   * throttled disk cannot even be killed.
   */
  void heal() {
    disks.values().forEach(LoopDisk::speedUp);
    disks.values().forEach(LoopDisk::thaw);
    network.ifPresent(VirtualNetwork::heal);
  }

  @Override
  public void close() {
    network.ifPresent(VirtualNetwork::close);
  }
}
