package io.quorate.server.mirror;

import io.quorate.proto.internal.v1.UpstreamNode;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.shipping.MirrorTracker;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskSpaceMonitor;

/** The components of a mirror that its {@link MirrorSource} and its {@link MirrorAdmin} use. */
record MirrorContext(
    NodeConfig config,
    DataDirectory directory,
    MirrorState state,
    DiskSpaceMonitor disk,
    NodeChannels channels,
    RollbackStore rollbacks,
    MirrorStatusReporter reporter,
    MirrorTracker descendants) {
  /** Returns this mirror as an element of a path. */
  UpstreamNode self() {
    return UpstreamNode.newBuilder()
        .setNodeId(directory.nodeId())
        .setName(config.nodeName())
        .setAddress(config.grpcAddress())
        .build();
  }
}
