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
 * Creates, starts and closes the components that handle membership, leadership and status on a
 * running member.
 */
public final class ClusterManager implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterManager.class);

  /**
   * The services that the cluster manager needs from the rest of the node.
   *
   * @param hasPrimary whether the group has an appointed primary instead of an elected leader
   * @param addressListener receives the addresses that another node has just announced; must not
   *     block
   * @param scrub compares the data of the given members, or reports on such a comparison; called on
   *     the leader
   * @param details adds the status fields that other components own; may also override the node's
   *     state and give a reason
   * @param replaceAfter how long a member must be unresponsive before a new node with the same name
   *     may replace it
   * @param removalListener called once, with the reason, when the cluster reports that it has
   *     removed this node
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
      IntentPublisher intentPublisher,
      ElectionSignals signals,
      FailureReports failureReports,
      Consumer<PeerAddress> addressListener,
      BiFunction<ScrubRequest, Set<String>, ScrubReport> scrub,
      Consumer<NodeStatus.Builder> details,
      Duration replaceAfter,
      Consumer<String> removalListener) {}

  private final Consumer<PeerAddress> addressListener;
  private final BlockingTasks threads = new BlockingTasks("topology-");
  private final Replicator replicator;
  private final HelloService helloService;
  private final Registration registration;
  private final MembershipReconciler reconciler;
  private final AdmissionMonitor admission;
  private final JoinService joinService;
  private final LeadershipIntents intents = new LeadershipIntents();
  private final LeadershipTransfer leadershipTransfer;
  private final DrainState drain;
  private final ElectionRecorder elections;
  private final LocalStatus localStatus;
  private final ClusterAdmin api;

  public ClusterManager(
      NodeProfile profile, NodeIdentity identity, HelloService helloService, Ports ports) {
    this.helloService = helloService;
    this.replicator = ports.replicator();
    this.addressListener = ports.addressListener();
    Supplier<Identity> self = () -> profile.identity(identity.nodeId(), identity.isRejoining());
    PeerHealth health =
        new PeerHealth(replicator, ports.hello(), ports.probe(), self, ports.replaceAfter());
    Reconfiguration reconfiguration = new Reconfiguration(replicator);
    registration =
        new Registration(
            replicator, ports.registry(), ports.proposals(), health, self, ports.hasPrimary());
    reconciler =
        new MembershipReconciler(
            replicator, reconfiguration, registration, health, ports.proposals(), ports.versions());
    admission =
        new AdmissionMonitor(
            profile,
            replicator,
            health,
            ports.hello(),
            self,
            reason -> {
              try {
                identity.markRemoved(reason);
              } catch (UncheckedIOException e) { // the leader repeats this at the next start
                LOG.warn("failed to record this node's removal in its data directory", e);
              }
              ports.removalListener().accept(reason);
            });
    joinService = new JoinService(profile, replicator, health, registration, reconciler, threads);
    leadershipTransfer =
        new LeadershipTransfer(
            replicator,
            new TransferTargets(replicator, health, ports.probe()),
            ports.intentPublisher());
    drain = new DrainState(replicator, leadershipTransfer);
    elections =
        new ElectionRecorder(
            replicator,
            ports.registry(),
            ports.proposals(),
            ports.signals(),
            intents,
            ports.failureReports(),
            InstantSource.system(),
            threads);
    localStatus =
        new LocalStatus(
            profile,
            replicator,
            ports.replica(),
            drain::isDraining,
            reconciler::pendingReasons,
            ports
                .details()
                .andThen(
                    status -> status.addAllWaitingReplacements(joinService.waitingReplacements())));
    api =
        new ClusterAdmin(
            replicator,
            new StatusService(profile.cluster(), replicator, localStatus, ports.probe()),
            elections,
            leadershipTransfer,
            drain,
            new MembershipAdmin(
                replicator, reconfiguration, registration, reconciler, health, ports.proposals()),
            ports.remote(),
            ports.scrub());
  }

  /** Starts the background tasks. Must be called after the Ratis division has started. */
  public void start() {
    helloService.onGroupStarted(replicator, this::onHello);
    reconciler.start();
    admission.start();
    elections.start();
  }

  private void onHello(Identity from) {
    addressListener.accept(PeerAddress.of(from));
    if (replicator.leadership().ready()) {
      threads.execute(
          () -> {
            try {
              registration.onHello(from);
            } catch (RequestException e) {
              LOG.debug(
                  "could not update the registration of {} after its Hello request: {}",
                  from.getName(),
                  e.getMessage());
            }
          });
    }
  }

  /** Returns the implementation of the Cluster service. */
  public ClusterApi api() {
    return api;
  }

  /** Returns the handler for the Node.Join RPC. */
  public JoinService joinService() {
    return joinService;
  }

  /** Returns the store for leadership transfer announcements received from peers. */
  public LeadershipIntents intents() {
    return intents;
  }

  /** Returns the election recorder, which also handles reports received from former leaders. */
  public ElectionRecorder elections() {
    return elections;
  }

  /** Returns the supplier of this node's status, which serves status requests from peers. */
  public Supplier<NodeStatus> localStatus() {
    return localStatus;
  }

  /**
   * Returns the leadership transfer service. A graceful shutdown must run it first, while all other
   * components are still running.
   */
  public LeadershipTransfer leadershipTransfer() {
    return leadershipTransfer;
  }

  @Override
  public void close() {
    admission.close();
    reconciler.close();
    drain.close();
    threads.close();
  }
}
