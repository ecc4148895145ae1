package io.quorate.server.node.group;

import io.quorate.server.config.ElectionSettings;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.config.StorageSettings;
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
    TuningConstants tuning = TuningConstants.of(config.get(NodeSettings.PRESET));
    Duration stepDownWait =
        Collections.max(List.of(tuning.stepDownWait(), config.get(ElectionSettings.TIMEOUT_MAX)));
    return new RaftSettings(
        storage,
        config.get(NetworkSettings.LISTEN_HOST),
        config.get(NetworkSettings.RAFT_PORT),
        config.get(ElectionSettings.TIMEOUT_MIN),
        config.get(ElectionSettings.TIMEOUT_MAX),
        config.electionTimeoutLimit(),
        config.raftHeartbeatInterval(),
        config.get(ElectionSettings.REQUEST_TIMEOUT),
        stepDownWait,
        tuning.slownessTimeout(),
        config.get(StorageSettings.LOG_SEGMENT_SIZE),
        Math.min(tuning.logPreallocatedBytes(), config.get(StorageSettings.LOG_SEGMENT_SIZE)),
        tuning.logCacheSegments(),
        config.logCacheBytes(),
        Math.min(tuning.appenderBytes(), config.get(StorageSettings.LOG_SEGMENT_SIZE)),
        config.get(ReplicationSettings.COMPRESSION));
  }
}
