package io.quorate.server.mirror;

import io.quorate.proto.internal.v1.UpstreamNode;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.Topology;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import java.util.List;
import java.util.function.Supplier;

/**
 * The components of a mirror that its {@link MirrorSource} uses.
 *
 * @param status supplies the mirror's own status
 * @param descendants supplies the status of the mirrors below this one
 * @param topology supplies the topology that this mirror announces
 */
record MirrorContext(
    NodeConfig config,
    DataDirectory directory,
    MirrorState state,
    DiskSpaceMonitor disk,
    NodeChannels channels,
    RollbackStore rollbacks,
    Supplier<MirrorStatus> status,
    Supplier<List<MirrorStatus>> descendants,
    Supplier<Topology> topology) {
  /** Returns this mirror as an element of a path. */
  UpstreamNode self() {
    return UpstreamNode.newBuilder()
        .setNodeId(directory.nodeId())
        .setName(config.node().name())
        .setAddress(config.grpcAddress())
        .build();
  }
}
