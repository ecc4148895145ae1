package io.quorate.harness.drill;

import io.quorate.harness.fault.CpuStarvationFault;
import io.quorate.harness.fault.DiskStallFault;
import io.quorate.harness.fault.Fault;
import io.quorate.harness.fault.NoisyNeighborFault;
import io.quorate.harness.fault.PartitionFault;
import io.quorate.harness.fault.PauseFault;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The available drills. A drill is a fault-injection test that injects a sequence of faults into a
 * running cluster and measures the effect on clients.
 */
public enum Drill {
  LEADER_KILL(
      true,
      "Kills the leader (SIGKILL), then restarts it.",
      context -> List.of(new Fault.Kill(context.leader(), context.local()))),
  STEP_DOWN(
      false,
      "Makes the leader step down in favor of the best candidate.",
      context -> List.of(Fault.LeaderTransfer.toBestCandidate(context.leader(), context.admin()))),
  LEADER_ISOLATE(
      false,
      "Makes the leader ignore its peers, which must detect the failure and elect another.",
      context -> List.of(context.leaderIsolation())),
  FOLLOWER_KILL(
      true,
      "Kills a follower (SIGKILL), then restarts it.",
      context -> List.of(new Fault.Kill(context.anyFollower(), context.local()))),
  LEADER_PAUSE(
      true,
      "Pauses the leader (SIGSTOP) until a new leader is elected, then resumes it.",
      context -> List.of(new PauseFault(context.leader(), context.local()))),
  PARTITION_LEADER(
      true,
      "Isolates the leader from its peers but not from clients (requires root and nft).",
      context -> List.of(new PartitionFault(context.leader(), context.local()))),
  DISK_STALL(
      true,
      "Temporarily freezes the leader's file system (requires root and a dedicated mount).",
      context ->
          List.of(new DiskStallFault(context.leader(), context.local(), context.outputFiles()))),
  CPU_STARVATION(
      true,
      "Runs six busy processes per CPU next to all nodes for 20 seconds.",
      context -> List.of(new CpuStarvationFault(context.leader()))),
  NOISY_NEIGHBOR(
      false,
      "Overloads the cluster from one client, while another holds and acquires locks.",
      context ->
          List.of(new NoisyNeighborFault(context.leader(), context.clients(), context.progress()))),
  ROLLING_RESTART(
      true,
      "Restarts each node in turn (SIGTERM), the leader last, as in a rolling upgrade.",
      Drill::rollingRestart),
  FOLLOWER_WIPE(
      true,
      "Kills a follower and erases its data, then restarts it as a new member.",
      context -> List.of(new Fault.Wipe(context.anyFollower(), context.local()))),
  TRANSFER(
      false,
      "Transfers leadership to a random follower.",
      context ->
          List.of(
              new Fault.LeaderTransfer(context.leader(), context.anyFollower(), context.admin()))),
  PROMOTE(
      false,
      "Promotes a replica while the primary is running (primary-replica mode only).",
      context ->
          List.of(
              new Fault.Switchover(
                  context.leader(),
                  context.anyFollower(),
                  context.promotionUnsupportedReason(),
                  context.replication()))),
  PRIMARY_KILL(
      true,
      "Kills the primary (SIGKILL), promotes a replica, then restarts the old primary as a"
          + " replica.",
      context -> List.of(context.primaryKill(1))),
  PRIMARY_KILL_TWICE(
      true,
      "Like primary-kill, but also kills the new primary three seconds later.",
      context -> List.of(context.primaryKill(2))),
  DRAIN(
      false,
      "Drains the leader as for maintenance, then makes it eligible for leadership again.",
      context -> List.of(new Fault.Drain(context.leader(), context.admin())));

  private final boolean needsHost;
  private final String description;

  @SuppressWarnings("ImmutableEnumChecker") // The enum's lambdas are stateless.
  private final Function<DrillContext, List<Fault>> plan;

  Drill(boolean needsHost, String description, Function<DrillContext, List<Fault>> plan) {
    this.needsHost = needsHost;
    this.description = description;
    this.plan = plan;
  }

  private static List<Fault> rollingRestart(DrillContext context) {
    var faults = new ArrayList<Fault>();
    for (var follower : context.followers())
      faults.add(new Fault.GracefulStop(follower, context.local()));
    faults.add(new Fault.GracefulStop(context.leader(), context.local()));
    return faults;
  }

  /** Returns the faults that this drill injects, in order. */
  public List<Fault> plan(DrillContext context) {
    return plan.apply(context);
  }

  /**
   * Returns whether this drill acts on node processes or files, and so requires a local cluster.
   */
  public boolean needsHost() {
    return needsHost;
  }

  public String description() {
    return description;
  }

  public static Optional<Drill> named(String name) {
    return Arrays.stream(values()).filter(drill -> drill.toString().equals(name)).findFirst();
  }

  public static List<String> names(Stream<Drill> drills) {
    return drills.map(Drill::toString).toList();
  }

  /** Returns the names of the drills that also work on a remote cluster. */
  public static List<String> withoutHost() {
    return names(Arrays.stream(values()).filter(drill -> !drill.needsHost));
  }

  /** Returns the name of this drill as written on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
