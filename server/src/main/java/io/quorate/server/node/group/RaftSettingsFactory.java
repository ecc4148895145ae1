package io.quorate.server.node.group;

import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.TuningConstants;
import io.quorate.server.ratis.RaftSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/** Converts the node configuration into the settings of the Raft layer. */
public final class RaftSettingsFactory {
  private RaftSettingsFactory() {}

  public static RaftSettings config(NodeConfig config, Path storage) {
    NodeConfig.Raft raft = config.raft();
    TuningConstants tuning = TuningConstants.of(config.preset());
    Duration stepDownWait =
        Collections.max(List.of(tuning.stepDownWait(), raft.electionTimeoutMax()));
    return new RaftSettings(
        storage,
        config.listen().host(),
        config.listen().raftPort(),
        raft.electionTimeoutMin(),
        raft.electionTimeoutMax(),
        raft.heartbeatInterval(),
        raft.requestTimeout(),
        stepDownWait,
        tuning.slownessTimeout(),
        raft.logSegmentSize(),
        Math.min(tuning.logPreallocatedBytes(), raft.logSegmentSize()),
        tuning.logCacheSegments(),
        config.logCacheBytes(),
        Math.min(tuning.appenderBytes(), raft.logSegmentSize()),
        config.replication().compression());
  }
}
