package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.GIB;
import static io.quorate.server.config.SettingTypes.MIB;
import static io.quorate.server.config.SettingTypes.bytes;
import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.integer;
import static io.quorate.server.config.SettingTypes.size;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;

import io.quorate.command.Limits;
import java.time.Duration;

/** The settings of reads, writes and locks. */
public final class RequestSettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Integer> VALUE_BYTES =
      GROUP.constant(
          "limits.value_bytes",
          size(1, Limits.VALUE_BYTES),
          Limits.VALUE_BYTES,
          "The maximum size of a value. The leader checks it, also for writes that other nodes"
              + " forward.");

  public static final Setting<Integer> MESSAGE_BYTES =
      GROUP.constant(
          "limits.message_bytes",
          size(4 * MIB, 64 * MIB),
          (int) (8 * MIB),
          "The maximum size of a message that a client may send.");

  public static final Setting<Integer> MAX_QUEUE_OPERATIONS =
      GROUP.constant(
          "proposals.max_queue_operations",
          integer(1, 10_000_000),
          20_000,
          "The maximum number of writes queued on the leader, of which one client may use four"
              + " fifths. Further writes are rejected with OVERLOADED.");

  public static final Setting<Long> MAX_QUEUE_BYTES =
      GROUP.constant(
          "proposals.max_queue_bytes",
          bytes(4 * MIB, 16 * GIB),
          64 * MIB,
          "The maximum total size of the writes queued on the leader, of which one client may use"
              + " four fifths. Further writes are rejected with OVERLOADED.");

  public static final Setting<Duration> SESSION_TTL =
      GROUP.constant(
          "session.ttl",
          duration(ofSeconds(1), ofDays(31)),
          ofHours(24),
          "How long the results of an inactive client's writes are retained, so that retries are"
              + " applied exactly once.");

  public static final Setting<Integer> READ_WEIGHT =
      GROUP.constant(
          "reads.weight",
          integer(0, 1000),
          1,
          "This node's relative share of load-balanced reads. A node with weight 2 receives twice"
              + " as many reads as a node with weight 1. 0 makes the node a warm standby, which"
              + " receives none.");

  public static final Setting<Integer> MAX_CURSORS =
      GROUP.constant(
          "reads.max_cursors",
          integer(1, 10_000),
          64,
          "The maximum number of open scan cursors, each of which pins a snapshot of the state. At"
              + " the limit, the client with the most cursors loses one.");

  public static final Setting<Duration> CURSOR_TIMEOUT =
      GROUP.constant(
          "reads.cursor_timeout",
          duration(ofSeconds(1), ofHours(24)),
          ofSeconds(60),
          "How long a scan cursor keeps its snapshot after its last page was read.");

  static final Setting<Integer> LOCK_WAITS_PER_CLIENT =
      GROUP.constant(
          "lock.max_waits_per_client",
          integer(1, 1_000_000),
          2_500,
          "The maximum number of requests that may wait for locks on this node for each user or,"
              + " without authentication, each IP address. Further requests succeed if the lock is"
              + " free, and are otherwise rejected with OVERLOADED.");

  static final Setting<Integer> LOCK_WAITS_PER_NODE =
      GROUP.constant(
          "lock.max_waits_per_node",
          integer(1, 1_000_000),
          10_000,
          "The maximum number of requests that may wait for locks on this node. A node allows at"
              + " most one for each 64KiB of heap.");

  private RequestSettings() {}
}
