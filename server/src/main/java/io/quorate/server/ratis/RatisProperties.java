package io.quorate.server.ratis;

import com.google.common.collect.Comparators;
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

/**
 * Translates {@link RaftSettings} to Ratis' configuration keys, and overrides the Ratis defaults
 * that are unsafe or unsuitable.
 */
final class RatisProperties {
  private static final Duration IMMEDIATE = Duration.ofMillis(1);

  /** The number of AppendEntries requests that may be in flight to one follower. */
  static final int OUTSTANDING_APPENDS = 8;

  private RatisProperties() {}

  /**
   * Returns the Ratis properties for starting the server with no Raft groups. They name a storage
   * directory that is never created, so that Ratis does not find and start any group on its own.
   */
  static RaftProperties ofServer(RaftSettings settings) {
    RaftProperties properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, new QuorateRpcType());
    RaftServerConfigKeys.setStorageDir(properties, List.of(nonexistentDirectory(settings)));
    network(properties, settings);
    timing(properties, settings);
    // The server reads this key as the length of a pause after which a leader steps down.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties,
        time(Comparators.max(settings.stepDownWait(), settings.electionTimeoutLimit())));
    return properties;
  }

  /**
   * Sets the Ratis properties for the Raft group that is opened next.
   *
   * <p>If Ratis cannot find or list the group's directory, for example for lack of file
   * descriptors, it recreates the directory and deletes the existing log. Ratis does not do this
   * when two storage directories are configured. An existing group is therefore given a second,
   * nonexistent storage directory.
   *
   * @param isNew whether Ratis may create the group's directory
   */
  static void setGroup(RaftProperties properties, RaftSettings settings, boolean isNew) {
    File storage = settings.storage().toFile();
    RaftServerConfigKeys.setStorageDir(
        properties, isNew ? List.of(storage) : List.of(storage, nonexistentDirectory(settings)));
    snapshots(properties);
    timing(properties, settings);

    log(properties, settings);
  }

  /** Makes a starting member campaign at once, because a sole voter has no leader to wait for. */
  static void campaignImmediately(RaftProperties properties) {
    setFirstElectionTimeouts(properties, IMMEDIATE, IMMEDIATE);
  }

  private static File nonexistentDirectory(RaftSettings settings) {
    return settings.storage().resolve("no-such-directory").toFile();
  }

  private static void snapshots(RaftProperties properties) {
    // Disable Ratis' own snapshots. The state machine persists its data in RocksDB instead, and
    // LogPurger purges the log entries that have been persisted there.
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenRemoveEnabled(properties, false);
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
  }

  private static void network(RaftProperties properties, RaftSettings settings) {
    GrpcConfigKeys.Server.setHost(properties, settings.bindHost());
    GrpcConfigKeys.Server.setPort(properties, settings.port());
    // Use separate event loops for incoming calls. An append may wait for responses to this node's
    // outgoing calls, which arrive on the other event loops
    // (docs/development/design/write-path.md).
    GrpcConfigKeys.Server.setWorkerGroupSize(properties, 2);
    GrpcConfigKeys.Server.setBossGroupSize(properties, 1);
    // Send heartbeats on a separate gRPC channel, so that they are not delayed behind log entries.
    GrpcConfigKeys.Server.setHeartbeatChannel(properties, true);
    GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, OUTSTANDING_APPENDS);
    GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf("64MB"));
    GrpcConfigKeys.setFlowControlWindow(properties, SizeInBytes.valueOf("4MB"));
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, time(settings.requestTimeout()));
  }

  private static void timing(RaftProperties properties, RaftSettings settings) {
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, time(settings.electionTimeoutMin()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, time(settings.electionTimeoutMax()));
    setFirstElectionTimeouts(
        properties, settings.electionTimeoutMin(), settings.electionTimeoutMax());
    RaftServerConfigKeys.Rpc.setSlownessTimeout(properties, time(settings.slownessTimeout()));
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, time(settings.stepDownWait()));
    RaftServerConfigKeys.setSleepDeviationThreshold(
        properties, TimeDuration.valueOf(300, TimeUnit.MILLISECONDS));
    // Raise the pause threshold, because Ratis by default closes the whole server after the
    // process has been paused for one minute (by SIGSTOP or a suspended VM).
    RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(1, TimeUnit.DAYS));
    // Deduplication does not rely on Ratis' retry cache, and call IDs are never reused. Expire its
    // entries quickly, because every young-generation collection would copy them.
    RaftServerConfigKeys.RetryCache.setExpiryTime(
        properties, TimeDuration.valueOf(100, TimeUnit.MILLISECONDS));
  }

  /**
   * Sets the election timeouts that a Raft member starts with; see {@link ElectionMonitor#poll}.
   */
  private static void setFirstElectionTimeouts(
      RaftProperties properties, Duration min, Duration max) {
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
    // Limit each AppendEntries request to half the capacity of a follower's log queue, so that a
    // single request never fills the queue (docs/development/design/write-path.md).
    RaftServerConfigKeys.Log.Appender.setBufferElementLimit(properties, 2048);
    // The queue of unwritten entries is on the heap, and fills up while the disk stalls.
    RaftServerConfigKeys.Log.setQueueByteLimit(
        properties, SizeInBytes.valueOf(OUTSTANDING_APPENDS * settings.appenderBytes()));
    // The buffer must fit the largest entry plus an 8-byte header. Each group allocates one direct
    // buffer of this size.
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(settings.appenderBytes() + 1024));
    // Disable Ratis' merging of concurrent appends, which can acknowledge entries that were never
    // appended. See DurableAppendInterceptor.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
    // By default, the leader waits 5 s before it retries a failed append. That delays a follower
    // that has just restarted, and if another node stops in the meantime, the cluster may have no
    // majority until the follower catches up. Few retries are immediate, because a new leader's
    // attempts to reach its failed predecessor compete with its first writes.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "1ms,2,50ms,8,100ms,1000000");
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, 0);
    // Disable Ratis' unsafe and asynchronous flush modes. An entry must never be acknowledged
    // before its fsync, and the asynchronous mode reports success even if the fsync fails.
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
    // Do not let Ratis log a metadata entry for every commit. Under light load, that would double
    // the number of entries, appends and fsyncs per write. CommitNotificationTimer notifies
    // followers of commits instead.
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
