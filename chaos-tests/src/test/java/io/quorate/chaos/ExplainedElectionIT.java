package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.LoopDisk;
import io.quorate.chaos.fault.VirtualNetwork;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.Election;
import io.quorate.client.Election.Kind;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Forces leader changes in five different ways, and checks that the cluster's election records
 * identify each cause although the nodes are not told which fault was injected.
 */
@Tag(Tier.CONSENSUS)
class ExplainedElectionIT {
  private static final int INJECTIONS_PER_CAUSE = TestScale.of(2, 20);
  private static final double REQUIRED_ACCURACY = 0.95;
  private static final int MEGABYTES = 256;

  private static final Set<Kind> FINAL_CAUSES = Set.of(Kind.PROCESS_EXIT, Kind.REQUESTED);

  /**
   * How long to wait for the former leader to rejoin and report why it lost leadership. The cluster
   * adds that report to its stored record of the election.
   */
  private static final Duration AMENDMENT_TIMEOUT = Duration.ofSeconds(30);

  private final Map<ClusterNode, LoopDisk> disks = new HashMap<>();

  /**
   * A way to force a leader change, together with the cause that the cluster's election history
   * must report for it.
   */
  private enum Injected {
    KILL,
    PAUSE,
    LINK_CUT,
    DISK_STALL,
    TRANSFER;

    boolean isIdentifiedBy(Election election) {
      var kind = election.kind().orElse(Kind.UNKNOWN);
      return switch (this) {
        case KILL -> kind == Kind.PROCESS_EXIT;
        case PAUSE -> kind == Kind.PAUSE || kind == Kind.GC;
        case LINK_CUT -> kind == Kind.CONNECTION_LOST;
        case DISK_STALL -> kind == Kind.DISK_STALL;
        case TRANSFER -> kind == Kind.REQUESTED && election.trigger().equals("transfer");
      };
    }
  }

  @Test
  void electionRecordIdentifiesTheInjectedFault() throws Exception {
    Privileged.require("network partitions", FaultInjectionPrivileges.missingForNetworks());
    Privileged.require("a hanging disk", FaultInjectionPrivileges.missingForDisks());
    try (var network = VirtualNetwork.create()) {
      Cluster.named("explained-election")
          .site(network)
          .set("disk.min_free_bytes", "16MiB")
          .set("disk.stall_timeout", "2s")
          .beforeStart(this::mount)
          .run(cluster -> injectAndVerify(cluster, network));
    }
  }

  private void mount(Cluster cluster) {
    for (var node : cluster.nodes()) {
      var disk = LoopDisk.mount(node.data().resolveSibling("disk.img"), node.data(), MEGABYTES);
      disks.put(node, disk);
      cluster.onClose(disk::close);
    }
  }

  private void injectAndVerify(Cluster cluster, VirtualNetwork network) throws Exception {
    var injections = new ArrayList<Injected>();
    for (var kind : Injected.values()) {
      injections.addAll(Collections.nCopies(INJECTIONS_PER_CAUSE, kind));
    }
    Collections.shuffle(injections, new Random(TestSeed.random("explained-election").nextLong()));
    var terms = new ArrayList<Long>();
    try (var load = BackgroundWriters.start(cluster.client(), 2)) {
      for (var injected : injections) {
        load.awaitAcknowledged(20);
        terms.add(inject(injected, cluster, network));
      }
      load.stop();
      load.verify(cluster);
    }
    assertCausesIdentified(injections, terms, cluster);
  }

  /**
   * Checks that the cluster's election history names the injected fault as the cause of each
   * election. Only the final version of each record is checked, because the former leader may
   * correct the cause when it rejoins.
   */
  private static void assertCausesIdentified(
      List<Injected> injections, List<Long> terms, Cluster cluster) {
    var wrong = new ArrayList<String>();
    for (var number = 0; number < injections.size(); number++) {
      var injected = injections.get(number);
      var election = recorded(cluster, terms.get(number));
      TestLog.line("%s", describe(injected, election));
      if (!injected.isIdentifiedBy(election)) {
        wrong.add(describe(injected, election));
      }
    }
    TestLog.line(
        "%d of %d causes identified correctly",
        injections.size() - wrong.size(), injections.size());
    assertTrue(wrong.size() <= (1 - REQUIRED_ACCURACY) * injections.size(), wrong::toString);
  }

  private static String describe(Injected injected, Election election) {
    return "%s: term %d, %s → %s, %s, %s, votes %d, inherited %d, unknown %d: %s"
        .formatted(
            injected,
            election.term(),
            election.from().orElse("none"),
            election.to(),
            election.trigger(),
            election.kind().orElse(Kind.UNKNOWN),
            election.votes().orElse(0),
            election.inFlight().inherited().orElse(-1),
            election.inFlight().unknownOutcome().orElse(-1),
            election.cause());
  }

  /**
   * Injects the fault, heals it, and waits until the cluster has recorded the final cause of the
   * resulting election. Returns the Raft term from before the fault.
   */
  private long inject(Injected injected, Cluster cluster, VirtualNetwork network) throws Exception {
    var victim = cluster.leader();
    var term = cluster.status(victim).raft().term();
    switch (injected) {
      case KILL -> {
        victim.kill();
        cluster.awaitOtherLeader(victim);
        recorded(cluster, term);
        victim.start();
      }
      case PAUSE -> {
        victim.pause();
        cluster.awaitOtherLeader(victim);
        victim.resume();
      }
      case LINK_CUT -> {
        network.isolate(victim, cluster.nodes());
        cluster.awaitOtherLeader(victim);
        network.heal();
      }
      case DISK_STALL -> {
        var disk = Objects.requireNonNull(disks.get(victim));
        disk.freeze();
        cluster.awaitOtherLeader(victim);
        disk.thaw();
      }
      case TRANSFER -> transfer(cluster, victim);
    }
    cluster.awaitAllServing();
    awaitAmendment(cluster, term);
    return term;
  }

  /**
   * Transfers leadership to another node. Retries because the leader rejects the transfer until a
   * follower has caught up after the previous fault.
   */
  private static void transfer(Cluster cluster, ClusterNode leader) {
    var target =
        cluster.nodes().stream().filter(node -> node != leader).findFirst().orElseThrow().name();
    Await.until(
        leader + " transfers leadership to " + target,
        Cluster.TIMEOUT,
        () -> {
          cluster.client().admin().transferLeadership(target, Duration.ofSeconds(20));
          return true;
        },
        cluster::describe);
  }

  private static Optional<Election> first(Cluster cluster, long afterTerm) {
    return elections(cluster).stream()
        .filter(election -> election.term() > afterTerm)
        .reduce((newer, older) -> older);
  }

  private static List<Election> elections(Cluster cluster) {
    return cluster.client().admin().elections(1000);
  }

  private static Election recorded(Cluster cluster, long afterTerm) {
    return Await.value(
        "the leader change after term " + afterTerm + " is recorded",
        Cluster.TIMEOUT,
        () -> first(cluster, afterTerm),
        () -> elections(cluster).toString());
  }

  /**
   * Waits until the former leader has rejoined and added the reason why it lost leadership to the
   * cluster's election history. No such update is expected if the leader was killed or was asked to
   * transfer leadership.
   */
  private static void awaitAmendment(Cluster cluster, long afterTerm) {
    try {
      Await.until(
          "the former leader amends the election record",
          AMENDMENT_TIMEOUT,
          () -> {
            var election = recorded(cluster, afterTerm);
            return election.reported()
                || FINAL_CAUSES.contains(election.kind().orElse(Kind.UNKNOWN));
          },
          cluster::describe);
    } catch (AssertionError e) {
      TestLog.line("the former leader did not amend %s", recorded(cluster, afterTerm));
    }
  }
}
