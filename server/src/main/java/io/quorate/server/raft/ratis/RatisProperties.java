package io.quorate.server.raft.ratis;

import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Our settings in Ratis' keys, with the reason where a default of Ratis is a trap. */
final class RatisProperties {
  private static final Duration AT_ONCE = Duration.ofMillis(1);

  private RatisProperties() {}

  /** Of a server without groups: it finds none in its folder, which is never made. */
  static RaftProperties ofServer(RaftSettings settings) {
    RaftProperties properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, new QuorateRpcType());
    RaftServerConfigKeys.setStorageDir(properties, List.of(noFolder(settings)));
    network(properties, settings);
    timing(properties, settings);
    return properties;
  }

  /**
   * Of the group that is opened next. A folder that Ratis does not find, or cannot list for want of
   * descriptors, it makes anew, and deletes the log that is there; but not while it has two places
   * to choose from.
   *
   * @param isNew whether it may make the folder
   * @param alone whether this node is its only voter, which no leader will call
   */
  static void setGroup(
      RaftProperties properties, RaftSettings settings, boolean isNew, boolean alone) {
    File storage = settings.storage().toFile();
    RaftServerConfigKeys.setStorageDir(
        properties, isNew ? List.of(storage) : List.of(storage, noFolder(settings)));
    snapshots(properties);
    timing(properties, settings);
    if (alone) {
      firstElection(properties, AT_ONCE, AT_ONCE);
    }
    log(properties, settings);
  }

  private static File noFolder(RaftSettings settings) {
    return settings.storage().resolve("no-such-folder").toFile();
  }

  private static void snapshots(RaftProperties properties) {
    // Ratis never takes part in snapshots: the engine's durable index stands for them, and
    // LogPurger purges.
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenRemoveEnabled(properties, false);
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
  }

  private static void network(RaftProperties properties, RaftSettings settings) {
    GrpcConfigKeys.Server.setHost(properties, settings.bindHost());
    GrpcConfigKeys.Server.setPort(properties, settings.port());
    // Event loops of its own for what comes in: an append may wait for answers to this node's own
    // calls, which come by the others (design 016).
    GrpcConfigKeys.Server.setWorkerGroupSize(properties, 2);
    GrpcConfigKeys.Server.setBossGroupSize(properties, 1);
    // Heartbeats must not queue behind data.
    GrpcConfigKeys.Server.setHeartbeatChannel(properties, true);
    GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, 8);
    GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf("64MB"));
    GrpcConfigKeys.setFlowControlWindow(properties, SizeInBytes.valueOf("4MB"));
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, time(settings.requestTimeout()));
  }

  private static void timing(RaftProperties properties, RaftSettings settings) {
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, time(settings.electionTimeoutMin()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, time(settings.electionTimeoutMax()));
    firstElection(properties, settings, 1);
    RaftServerConfigKeys.Rpc.setSlownessTimeout(properties, time(settings.slownessTimeout()));
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, time(settings.stepDownWait()));
    RaftServerConfigKeys.setSleepDeviationThreshold(
        properties, TimeDuration.valueOf(300, TimeUnit.MILLISECONDS));
    // A pause of a minute (SIGSTOP, suspended VM) would close the whole server.
    RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(1, TimeUnit.DAYS));
    // Ratis' retry cache is not our exactly-once, and no call id comes twice. What it keeps
    // for longer than a moment is copied by each collection of the young generation.
    RaftServerConfigKeys.RetryCache.setExpiryTime(
        properties, TimeDuration.valueOf(100, TimeUnit.MILLISECONDS));
  }

  /** Election time-outs, so many times as long, of divisions that have not known a leader yet. */
  static void firstElection(RaftProperties properties, RaftSettings settings, int times) {
    firstElection(
        properties,
        settings.electionTimeoutMin().multipliedBy(times),
        settings.electionTimeoutMax().multipliedBy(times));
  }

  private static void firstElection(RaftProperties properties, Duration min, Duration max) {
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, time(max));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, time(min));
  }

  private static void log(RaftProperties properties, RaftSettings settings) {
    RaftServerConfigKeys.Log.setSegmentSizeMax(
        properties, SizeInBytes.valueOf(settings.segmentBytes()));
    RaftServerConfigKeys.Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(settings.preallocatedBytes()));
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, settings.segmentCacheMax());
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(
        properties, SizeInBytes.valueOf(settings.segmentCacheBytes()));
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
        properties, SizeInBytes.valueOf(settings.appenderBytes()));
    // Half of what the queue of a follower's log takes: one append never fills it (design 016).
    RaftServerConfigKeys.Log.Appender.setBufferElementLimit(properties, 2048);
    // Must hold the largest entry and a header of 8 bytes; one direct buffer of this size per
    // group.
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(settings.appenderBytes() + 1024));
    // Composed appends acknowledge entries that were never appended: see DurableAppends.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
    // The default waits 5 s after an error: too long for a node that just restarted, because the
    // next one that stops may leave the cluster without a majority until this one has caught up.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "1ms,10,100ms,1000000");
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, 0);
    // Never acknowledge before the fsync (async-flush reports success after a failed one).
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
    // An entry for each commit would double the entries, appends and fsyncs of a lone write:
    // followers hear of commits by CommitNotifier.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
    RaftServerConfigKeys.Write.setElementLimit(properties, 1024);
    RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf("64MB"));
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
