package io.quorate.chaos.nemesis;

import static io.quorate.chaos.nemesis.FaultMechanism.PROCESS;

import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.CgroupLimit;
import io.quorate.chaos.fault.FileCorruption;
import io.quorate.chaos.nemesis.Nemesis.Healer;
import io.quorate.server.concurrent.CloseableStack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Nemeses that kill or pause server processes, starve them of CPU time, or corrupt or wipe the
 * files of killed nodes.
 */
final class ProcessNemeses {
  private static final Pattern OPEN_SEGMENT = Pattern.compile("log_inprogress_\\d+");
  private static final Duration STARVATION_DURATION = Duration.ofSeconds(4);

  private ProcessNemeses() {}

  static List<Nemesis> all() {
    return List.of(
        Nemesis.of(
            "kill-leader",
            PROCESS,
            FaultImpact.ONE,
            context -> kill(context, context.reserveLeader())),
        Nemesis.of(
            "kill-and-restart-at-once",
            PROCESS,
            FaultImpact.ONE,
            ProcessNemeses::restartImmediately),
        Nemesis.of(
            "kill-follower",
            PROCESS,
            FaultImpact.ONE,
            context -> kill(context, context.reserveFollower())),
        Nemesis.of("kill-all", PROCESS, FaultImpact.ALL, ProcessNemeses::killAll),
        Nemesis.of("pause-leader", PROCESS, FaultImpact.ONE, ProcessNemeses::pauseLeader),
        Nemesis.of("pause-follower", PROCESS, FaultImpact.ONE, ProcessNemeses::pauseFollower)
            .gradual(),
        Nemesis.of(
            "starved-leader", FaultMechanism.CPU, FaultImpact.ALL, ProcessNemeses::starveLeader),
        Nemesis.of(
            "starved-cluster", FaultMechanism.CPU, FaultImpact.ALL, ProcessNemeses::starveAll),
        Nemesis.of("rolling-restart", PROCESS, FaultImpact.ONE, ProcessNemeses::restartAll),
        Nemesis.of(
            "torn-log-tail",
            PROCESS,
            FaultImpact.ONE,
            context -> killAndModifyLog(context, FileCorruption::tearTail)),
        Nemesis.of(
            "corrupted-log-tail",
            PROCESS,
            FaultImpact.ONE_WITH_DATA_LOSS,
            ProcessNemeses::corruptTail),
        Nemesis.of(
            "wipe-and-rejoin", PROCESS, FaultImpact.ONE_WITH_DATA_LOSS, ProcessNemeses::wipe));
  }

  private static Healer kill(NemesisContext context, ClusterNode victim) {
    victim.kill();
    return () -> start(context, victim);
  }

  /**
   * Kills the leader and restarts it immediately at the same address, as a process supervisor
   * would.
   */
  private static Healer restartImmediately(NemesisContext context) {
    var victim = context.reserveLeader();
    victim.kill();
    start(context, victim);
    return () -> {};
  }

  private static void start(NemesisContext context, ClusterNode victim) {
    victim.start();
    context.release(victim);
  }

  private static Healer killAll(NemesisContext context) {
    var nodes = context.cluster().nodes();
    nodes.forEach(ClusterNode::kill);
    return () -> nodes.forEach(ClusterNode::start);
  }

  /** Pauses the leader until a new one is elected, so that it resumes as a stale leader. */
  private static Healer pauseLeader(NemesisContext context) {
    var victim = context.reserveLeader();
    var healer = pause(context, victim);
    try {
      context.cluster().awaitOtherLeader(victim);
    } catch (AssertionError e) {
      victim.resume();
      throw e;
    }
    return healer;
  }

  private static Healer pauseFollower(NemesisContext context) {
    return pause(context, context.reserveFollower());
  }

  private static Healer pause(NemesisContext context, ClusterNode victim) {
    victim.pause();
    return () -> {
      victim.resume();
      context.release(victim);
    };
  }

  /**
   * Limits the leader to 5% of a CPU. The leader is slow at everything, but remains responsive
   * enough that the followers do not replace it.
   */
  private static Healer starveLeader(NemesisContext context) throws Exception {
    var victim = context.reserveLeader();
    starve(List.of(victim), 5);
    return () -> context.release(victim);
  }

  /** Limits every node to 10% of a CPU, as on a machine that is busy with other work. */
  private static Healer starveAll(NemesisContext context) throws Exception {
    starve(context.cluster().nodes().stream().filter(ClusterNode::isRunning).toList(), 10);
    return () -> {};
  }

  private static void starve(List<ClusterNode> victims, int percent) throws Exception {
    try (var groups = new CloseableStack()) {
      for (var victim : victims) {
        // The quota is in microseconds of CPU time per scheduling period of 100 ms.
        groups.add(new CgroupLimit("cpu")).limit(victim.pid(), "cpu.cfs_quota_us", percent + "000");
      }
      Thread.sleep(STARVATION_DURATION);
    }
  }

  private static Healer restartAll(NemesisContext context) {
    var cluster = context.cluster();
    for (var node : cluster.nodes()) {
      node.terminate();
      node.start();
      cluster.awaitAllServing();
    }
    return () -> {};
  }

  /** Kills a node and modifies its newest log segment to simulate the effects of a crash. */
  private static Healer killAndModifyLog(NemesisContext context, FileChange change)
      throws Exception {
    var victim = context.reserveAny();
    victim.kill();
    change.apply(victim.data().resolve("groups"), OPEN_SEGMENT);
    return () -> start(context, victim);
  }

  @FunctionalInterface
  private interface FileChange {
    Path apply(Path directory, Pattern name) throws Exception;
  }

  /**
   * Kills a follower and flips a bit in a log entry that it has acknowledged. After its restart,
   * the follower must fetch that entry again.
   */
  private static Healer corruptTail(NemesisContext context) throws Exception {
    var victim = context.reserveFollower();
    victim.kill();
    FileCorruption.flipWritten(victim.data().resolve("groups"), OPEN_SEGMENT);
    return () -> start(context, victim);
  }

  private static Healer wipe(NemesisContext context) {
    var victim = context.reserveFollower();
    victim.kill();
    victim.wipe();
    return () -> start(context, victim);
  }
}
