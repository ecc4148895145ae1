package io.quorate.chaos.nemesis;

import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.LoopDisk;
import io.quorate.chaos.nemesis.Nemesis.Healer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Nemeses (fault injectors) that fill, stall or throttle disks, or cut their power. Each node
 * stores its data on its own loop device.
 */
final class DiskNemeses {
  /**
   * The patterns of the errors that Quorate and Apache Ratis log when a node cannot write to its
   * disk.
   */
  private static final List<String> WRITE_ERRORS =
      List.of(
          "ERROR StateMachineCallbacks the log cannot be written: ",
          "ERROR StateMachineCallbacks entry .* could not be applied: ",
          "ERROR RaftLog \\S+: Failed to (write log entry|append) ",
          "ERROR RaftLog Failed to close ",
          "ERROR SegmentedRaftLogWorker \\S+ hit exception",
          "ERROR SegmentedRaftLogWorker Failed to add IO task ",
          "ERROR SegmentedRaftLogOutputStream Failed to flush ");

  private static final List<String> DISK_FULL_ERRORS =
      concat(
          WRITE_ERRORS,
          "ERROR RaftMemberSupervisor no space left \\(.*\\); stopping the local Raft member");

  /**
   * The log errors that are expected after a simulated power cut. Until the node is killed, it may
   * still try to vote or to restart its local Raft member on the failed disk.
   */
  private static final List<String> POWER_CUT_ERRORS =
      concat(
          WRITE_ERRORS,
          "ERROR LeaderElection .*: Failed, state=",
          "ERROR LifeCycle .* has failed \\(.* -> EXCEPTION\\)",
          "ERROR RaftStorageDirectory Failed to acquire lock on ");

  /** The duration of a disk stall, which is longer than an election timeout. */
  private static final Duration STALL = Duration.ofSeconds(4);

  /**
   * The write rate of a throttled disk. This rate allows only a few Raft log appends per second,
   * because each append writes a whole disk block.
   */
  private static final long SLOW_BYTES_PER_SECOND = 64 << 10;

  private DiskNemeses() {}

  static List<Nemesis> all() {
    return List.of(
        of("disk-full", FaultImpact.ONE, DiskNemeses::full).withExpectedErrors(DISK_FULL_ERRORS),
        // The followers do not elect a new leader during this disk stall, so the whole cluster
        // stops accepting writes until the disk recovers.
        of("disk-stalled", FaultImpact.ALL, DiskNemeses::stalled),
        of("disk-hangs", FaultImpact.ONE, DiskNemeses::hangs),
        Nemesis.of("disk-slow", FaultMechanism.SLOW_DISK, FaultImpact.ONE, DiskNemeses::slow)
            .gradual(),
        of(
                "power-cut",
                FaultImpact.ONE,
                context -> powerCut(context, List.of(context.reserveLeader())))
            .withExpectedErrors(POWER_CUT_ERRORS),
        of(
                "power-cut-of-all",
                FaultImpact.ALL,
                context -> powerCut(context, context.cluster().nodes()))
            .withExpectedErrors(POWER_CUT_ERRORS));
  }

  private static List<String> concat(List<String> base, String... more) {
    return Stream.concat(base.stream(), Stream.of(more)).toList();
  }

  private static Nemesis of(String name, FaultImpact impact, Nemesis.Injector injector) {
    return Nemesis.of(name, FaultMechanism.DISK, impact, injector);
  }

  private static LoopDisk disk(NemesisContext context, ClusterNode node) {
    return Objects.requireNonNull(context.disks().get(node));
  }

  /**
   * Fills the leader's disk and waits for a new leader. A leader with a full disk must step down.
   */
  private static Healer full(NemesisContext context) throws Exception {
    var victim = context.reserveLeader();
    disk(context, victim).fill();
    try {
      context.cluster().awaitOtherLeader(victim);
    } catch (AssertionError e) {
      disk(context, victim).free();
      throw e;
    }
    return () -> {
      disk(context, victim).free();
      context.release(victim);
    };
  }

  private static Healer stalled(NemesisContext context) throws Exception {
    var victim = context.reserveLeader();
    disk(context, victim).freeze();
    Thread.sleep(STALL);
    return () -> {
      disk(context, victim).thaw();
      context.release(victim);
    };
  }

  /** Throttles the leader's disk. The node may or may not remain the leader. */
  private static Healer slow(NemesisContext context) {
    var victim = context.reserveLeader();
    disk(context, victim).slowDown(victim.pid(), SLOW_BYTES_PER_SECOND);
    return () -> {
      disk(context, victim).speedUp();
      context.release(victim);
    };
  }

  /**
   * Freezes the leader's disk and waits until the leader steps down and another node is elected.
   */
  private static Healer hangs(NemesisContext context) {
    var victim = context.reserveLeader();
    disk(context, victim).freeze();
    try {
      context.cluster().awaitOtherLeader(victim);
    } catch (AssertionError e) {
      disk(context, victim).thaw();
      throw e;
    }
    return () -> {
      disk(context, victim).thaw();
      context.release(victim);
    };
  }

  /**
   * Simulates a power cut by discarding all data that the given nodes have not fsynced, and killing
   * them. The returned healer restarts the nodes with the data that survived.
   */
  private static Healer powerCut(NemesisContext context, List<ClusterNode> victims) {
    victims.forEach(victim -> disk(context, victim).cutPower());
    victims.forEach(ClusterNode::kill);
    return () -> {
      for (var victim : victims) {
        disk(context, victim).restorePower();
        victim.start();
        context.release(victim);
      }
    };
  }
}
