package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.integer;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import java.time.Duration;

/** The settings of Raft timeouts, elections and leadership transfers. */
public final class ElectionSettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Duration> TIMEOUT_MIN =
      GROUP.byPreset(
          "raft.election_timeout_min",
          duration(ofMillis(50), ofMinutes(5)),
          ofMillis(150),
          ofSeconds(1),
          ofSeconds(1),
          "The minimum time that a follower waits without hearing from the leader before it starts"
              + " an election.");

  public static final Setting<Duration> TIMEOUT_MAX =
      GROUP.byPreset(
          "raft.election_timeout_max",
          duration(ofMillis(50), ofMinutes(10)),
          ofMillis(300),
          ofSeconds(2),
          ofSeconds(2),
          "The maximum election timeout. Each timeout is chosen at random between the minimum and"
              + " this value.");

  /** Read it through {@link NodeConfig#electionTimeoutLimit}, which may be shorter. */
  static final Setting<Duration> TIMEOUT_LIMIT =
      GROUP.byPreset(
          "raft.election_timeout_limit",
          duration(ofMillis(50), ofMinutes(10)),
          ofSeconds(2),
          ofSeconds(6),
          ofSeconds(2),
          "The highest value to which the maximum election timeout grows while the node or its"
              + " leader is slow. The minimum grows in proportion. If you set the minimum or the"
              + " maximum, the timeouts are fixed unless you also set this limit.");

  /** Read it through {@link NodeConfig#raftHeartbeatInterval}, which may be shorter. */
  static final Setting<Duration> HEARTBEAT_INTERVAL =
      GROUP.byPreset(
          "raft.heartbeat_interval",
          duration(ofMillis(5), ofMinutes(1)),
          ofMillis(50),
          ofMillis(250),
          ofMillis(250),
          "How often the leader sends a heartbeat to each member when there are no entries to"
              + " replicate.");

  public static final Setting<Duration> REQUEST_TIMEOUT =
      GROUP.byPreset(
          "raft.request_timeout",
          duration(ofMillis(100), ofMinutes(5)),
          ofSeconds(1),
          ofSeconds(3),
          ofSeconds(5),
          "The timeout for a single Raft request between nodes. Log entries may take at least ten"
              + " times as long.");

  public static final Setting<Duration> TRANSFER_TIMEOUT =
      GROUP.constant(
          "election.transfer_timeout",
          duration(ofMillis(100), ofMinutes(5)),
          ofSeconds(20),
          "How long a leader that is shutting down tries to transfer leadership. It keeps serving"
              + " while a successor and a majority catch up, for at most 10 s or half of the"
              + " remaining time per successor that it tries.");

  public static final Setting<Boolean> FAST_FAILOVER =
      GROUP.constant(
          "election.fast_failover",
          SettingTypes.BOOLEAN,
          true,
          "Whether to start an election immediately, without waiting for the election timeout, once"
              + " a majority sees that the leader's process has exited.");

  public static final Setting<Integer> PRIORITY =
      GROUP.constant(
          "election.priority",
          integer(1, 1000),
          100,
          "The election priority of this node, from 1 (elected first) to 1000 (elected last). Among"
              + " nodes with equally complete logs, the node with the lowest value becomes the next"
              + " leader.");

  public static final Setting<Boolean> WARM_UP =
      GROUP.byPreset(
          "election.warm_up",
          SettingTypes.BOOLEAN,
          true,
          true,
          false,
          "Whether to simulate a failover inside the process shortly after startup, which warms up"
              + " the JVM so that the first real failover is as fast as later ones.");

  private ElectionSettings() {}
}
