package io.quorate.server.cluster.admin;

import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.ClusterRegistry;
import io.quorate.server.cluster.EntryVersions;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.Proposals;
import io.quorate.server.cluster.RemoteCluster;
import io.quorate.server.cluster.bootstrap.HelloClient;
import io.quorate.server.cluster.bootstrap.HelloService;
import io.quorate.server.cluster.election.DrainState;
import io.quorate.server.cluster.election.ElectionRecorder;
import io.quorate.server.cluster.election.ElectionSignals;
import io.quorate.server.cluster.election.FailureReports;
import io.quorate.server.cluster.election.IntentPublisher;
import io.quorate.server.cluster.election.LeadershipIntents;
import io.quorate.server.cluster.election.LeadershipTransfer;
import io.quorate.server.cluster.election.TransferTargets;
import io.quorate.server.cluster.membership.AdmissionMonitor;
import io.quorate.server.cluster.membership.JoinService;
import io.quorate.server.cluster.membership.MembershipAdmin;
import io.quorate.server.cluster.membership.MembershipReconciler;
import io.quorate.server.cluster.membership.PeerHealth;
import io.quorate.server.cluster.membership.Reconfiguration;
import io.quorate.server.cluster.membership.Registration;
import io.quorate.server.cluster.status.LocalStatus;
import io.quorate.server.cluster.status.StatusProbe;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.concurrent.BlockingTasks;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import io.quorate.server.storage.datadir.NodeIdentity;
import io.quorate.server.storage.state.StateAccess;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Everything that a running member does about membership, leadership and status, wired from the
 * ports.
 */
public final class ClusterManager implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterManager.class);

  /**
   * What topology needs of the rest of the node.
   *
   * @param hasPrimary whether one primary leads, which nobody elects
   * @param met takes the addresses that a node has just told of itself; must not block
   * @param scrub compares the data of these members, on the leader, or tells of it
   * @param details adds to this node's status what only other parts know; may replace its state,
   *     with a reason
   * @param replaceAfter how long a silent member keeps its place against another node of its name
   * @param removed told why, once, when the cluster says that it removed this node
   */
  public record Ports(
      Replicator replicator,
      BooleanSupplier hasPrimary,
      StateAccess replica,
      ClusterRegistry registry,
      Proposals proposals,
      EntryVersions versions,
      HelloClient hello,
      StatusProbe probe,
      RemoteCluster remote,
      IntentPublisher announcer,
      ElectionSignals signals,
      FailureReports testimonies,
      Consumer<PeerAddress> met,
      BiFunction<ScrubRequest, Set<String>, ScrubReport> scrub,
      Consumer<NodeStatus.Builder> details,
      Duration replaceAfter,
      Consumer<String> removed) {}

  private final Consumer<PeerAddress> met;
  private final BlockingTasks threads = new BlockingTasks("topology-");
  private final Replicator replicator;
  private final HelloService helloService;
  private final Registration registration;
  private final MembershipReconciler steward;
  private final AdmissionMonitor admission;
  private final JoinService joins;
  private final LeadershipIntents intents = new LeadershipIntents();
  private final LeadershipTransfer handover;
  private final DrainState drain;
  private final ElectionRecorder elections;
  private final LocalStatus localStatus;
  private final ClusterAdmin calls;

  public ClusterManager(
      NodeProfile profile, NodeIdentity identity, HelloService helloService, Ports ports) {
    this.helloService = helloService;
    this.replicator = ports.replicator();
    this.met = ports.met();
    Supplier<Identity> self = () -> profile.identity(identity.nodeId(), identity.rejoins());
    PeerHealth health =
        new PeerHealth(replicator, ports.hello(), ports.probe(), self, ports.replaceAfter());
    Reconfiguration reconfiguration = new Reconfiguration(replicator);
    registration =
        new Registration(
            replicator, ports.registry(), ports.proposals(), health, self, ports.hasPrimary());
    steward =
        new MembershipReconciler(
            replicator, reconfiguration, registration, health, ports.proposals(), ports.versions());
    admission =
        new AdmissionMonitor(
            profile,
            replicator,
            health,
            ports.hello(),
            self,
            why -> {
              try {
                identity.markRemoved(why);
              } catch (UncheckedIOException e) { // it is told so again at its next start
                LOG.warn("that this node was removed could not be written down", e);
              }
              ports.removed().accept(why);
            });
    joins = new JoinService(profile, replicator, health, registration, steward, threads);
    handover =
        new LeadershipTransfer(
            replicator, new TransferTargets(replicator, health, ports.probe()), ports.announcer());
    drain = new DrainState(replicator, handover);
    elections =
        new ElectionRecorder(
            replicator,
            ports.registry(),
            ports.proposals(),
            ports.signals(),
            intents,
            ports.testimonies(),
            InstantSource.system(),
            threads);
    localStatus =
        new LocalStatus(
            profile,
            replicator,
            ports.replica(),
            drain::isDraining,
            steward::setbacks,
            ports.details());
    calls =
        new ClusterAdmin(
            replicator,
            new StatusService(profile.cluster(), replicator, localStatus, ports.probe()),
            elections,
            handover,
            drain,
            new MembershipAdmin(
                replicator, reconfiguration, registration, steward, health, ports.proposals()),
            ports.remote(),
            ports.scrub());
  }

  /** Once the division runs. */
  public void start() {
    helloService.started(replicator, this::greeted);
    steward.start();
    admission.start();
    elections.start();
  }

  private void greeted(Identity from) {
    met.accept(
        new PeerAddress(
            from.getNodeId(), from.getName(), from.getGrpc(), from.getRaft(), from.getHttp()));
    if (replicator.leadership().ready()) {
      threads.execute(
          () -> {
            try {
              registration.greeted(from);
            } catch (RequestException e) {
              LOG.debug("{} greeted and is not registered now: {}", from.getName(), e.getMessage());
            }
          });
    }
  }

  /** For the Cluster service. */
  public ClusterApi calls() {
    return calls;
  }

  /** For Node.Join. */
  public JoinService joins() {
    return joins;
  }

  /** For announcements that arrive on links. */
  public LeadershipIntents intents() {
    return intents;
  }

  /** For what former leaders tell on links. */
  public ElectionRecorder elections() {
    return elections;
  }

  /** For status requests that arrive on links. */
  public Supplier<NodeStatus> localStatus() {
    return localStatus;
  }

  /** For a graceful stop: run it first, while everything still works. */
  public LeadershipTransfer handover() {
    return handover;
  }

  @Override
  public void close() {
    admission.close();
    steward.close();
    drain.close();
    threads.close();
  }
}
