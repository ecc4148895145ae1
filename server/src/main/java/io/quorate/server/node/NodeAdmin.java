package io.quorate.server.node;

import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.ReplicationConfigured;
import io.quorate.proto.v1.RestoreClusterRequest;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.server.admin.AdminForwarder;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClusterActivity;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.admin.AuthAdmin;
import io.quorate.server.cluster.admin.ClusterAdmin;
import io.quorate.server.cluster.admin.LoadService;
import io.quorate.server.cluster.bootstrap.Bootstrap;
import io.quorate.server.cluster.election.LeadershipHooks;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.config.ReplicationSettingsStore;
import io.quorate.server.node.group.Group;
import io.quorate.server.peer.PromotionClient;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.replication.promotion.ElectedLeaderException;
import io.quorate.server.replication.promotion.EpochWatcher;
import io.quorate.server.replication.promotion.Promotion;
import io.quorate.server.replication.promotion.PromotionAcceptor;
import io.quorate.server.replication.promotion.PromotionCoordinator;
import io.quorate.server.replication.promotion.PromotionParticipant;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.security.Authorizer;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.MirrorPromotionFile;
import io.quorate.server.storage.disk.DirectoryMeter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides a member's components to the administrative calls, and owns those that must work even
 * while its Raft group is closed: promotions, resyncs, rollbacks and replication settings.
 * Thread-safe.
 */
final class NodeAdmin implements AdminServices.Member {
  private static final Logger LOG = LoggerFactory.getLogger(NodeAdmin.class);
  private static final Duration MODE_CHANGE_TIMEOUT = Duration.ofSeconds(1);

  final LeadershipHooks hooks;

  private final RollbackStore rollbacks;
  private final ReplicationSettingsStore configurator;
  private final NodeProfile profile;
  private final DataDirectory directory;
  private final NodeServingState serving;
  private final DirectoryMeter disk;
  private final Authorizer authorizer;
  private final ResyncTask resync;
  private volatile @Nullable PromotionAcceptor promotionAcceptor;
  private volatile @Nullable PromotionCoordinator promotionCoordinator;

  NodeAdmin(
      NodeConfig config,
      NodeProfile profile,
      DataDirectory directory,
      NodeServingState serving,
      Authorizer authorizer,
      CloseableStack resources) {
    this.disk = new DirectoryMeter(config.nodeName(), config.dataDir(), directory.nativeLibrary());
    this.authorizer = authorizer;
    this.profile = profile;
    this.directory = directory;
    this.serving = serving;
    this.rollbacks = new RollbackStore(directory.directory().resolve("rollback"), profile.name());
    this.configurator = new ReplicationSettingsStore(config, serving::role);
    this.resync =
        resources.add(new ResyncTask(serving, directory, config, () -> started(promotionAcceptor)));
    this.hooks =
        resources.add(
            new LeadershipHooks(
                config.get(ReplicationSettings.ON_PROMOTION),
                config.get(ReplicationSettings.ON_DEMOTION),
                profile,
                directory.promotedMarker(),
                serving::observeRole));
  }

  /**
   * Starts serving promotion requests and tries to open the Raft group under the most recently
   * promoted primary.
   *
   * @param halt a function that persistently halts this node with the given cause and returns the
   *     recorded reason
   * @return the running watcher, which retries if the group could not be opened and follows later
   *     promotions; the caller must close it
   */
  EpochWatcher enterLatestEpoch(
      PromotionParticipant participant,
      PromotionClient client,
      Bootstrap bootstrap,
      UnaryOperator<String> halt)
      throws IOException, InterruptedException {
    PromotionAcceptor acceptor = new PromotionAcceptor(profile.name(), directory, participant);
    PromotionCoordinator promotions =
        new PromotionCoordinator(
            acceptor, profile.address(directory.nodeId()), client, bootstrap::rejoin);
    promotionAcceptor = acceptor;
    promotionCoordinator = promotions;
    try {
      if (!promotions.followLatest()) {
        acceptor.open();
      }
    } catch (RequestException e) {
      if (e.error().getCode() == ErrorCode.REFUSED) {
        throw StartupException.retired(
            directory.removalReason().orElseGet(() -> halt.apply(e.error().getMessage())));
      }
      LOG.warn("cannot enter the latest epoch yet: {}", e.error().getMessage());
    } catch (IOException e) {
      if (directory.formerGroup().isEmpty()) {
        throw e;
      }
      LOG.warn("cannot enter the latest epoch yet", e);
    }
    return new EpochWatcher(
        acceptor,
        promotions,
        cause -> {
          var _ = halt.apply(cause);
        },
        serving::isFinished,
        () -> serving.member().filter(Group::allMembersFollowLeader).isPresent());
  }

  private Group group() {
    return serving
        .member()
        .orElseThrow(() -> RequestException.unavailable(serving.notServingMessage()));
  }

  @Override
  public CompletableFuture<AuthPolicy> policy(RequestContext call) {
    return group().policy(call);
  }

  @Override
  public CompletableFuture<ClusterStatus> status(Deadline deadline) {
    return cluster().status().cluster(deadline);
  }

  @Override
  public NodeStatus localStatus() {
    return group().status();
  }

  @Override
  public ElectionList elections(int limit) {
    return group().admin().elections().elections(limit);
  }

  @Override
  public CompletableFuture<ClusterActivity> activity(Duration window, Deadline deadline) {
    return group().admin().activity().cluster(window, deadline);
  }

  @Override
  public LoadService load() {
    return group().admin().load();
  }

  @Override
  public AdminForwarder forwarder() {
    return group().admin().forwarder();
  }

  @Override
  public ClusterAdmin cluster() {
    return group().admin().cluster();
  }

  @Override
  public AuthAdmin auth() {
    return group().admin().auth();
  }

  @Override
  public Authorizer authorizer() {
    return authorizer;
  }

  @Override
  public RollbackStore rollbacks() {
    return rollbacks;
  }

  @Override
  public DirectoryMeter disk() {
    return disk;
  }

  @Override
  public AdminServices.Resync resync() {
    return resync;
  }

  @Override
  public ReplicationConfigured configure(io.quorate.proto.v1.ReplicationSettings settings) {
    try {
      return configurator.configure(settings);
    } catch (ConfigException e) {
      throw RequestException.invalid(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void requireStarted() {
    var _ = started(promotionCoordinator);
  }

  /** Reports a node that is starting or retired as unavailable, so that clients try another. */
  private <T> T started(@Nullable T component) {
    if (component == null || serving.retiredReason().isPresent()) {
      throw RequestException.unavailable(serving.waitingFor());
    }
    return component;
  }

  /**
   * Reports a node that might not finish a promotion as unavailable, so that clients try another.
   */
  private PromotionCoordinator coordinator() {
    Optional<String> hang = serving.member().flatMap(group -> group.health().hangReason());
    if (hang.isPresent()) {
      throw RequestException.unavailable(
          "%s cannot coordinate a promotion: %s; send the request to another member"
              .formatted(profile.name(), hang.get()));
    }
    return started(promotionCoordinator);
  }

  @Override
  public PromotionReply promote(Promotion promotion, RequestContext context) {
    try {
      return coordinator().promote(promotion);
    } catch (ElectedLeaderException e) {
      // A forced failover to any node must not depose the leader that has just been elected.
      boolean forcedFailover = promotion.node().isEmpty() && promotion.acceptLoss();
      if (promotion.kind() != Promotion.Kind.REPLACE || forcedFailover) {
        throw e;
      }
      long epoch = group().spec().epoch();
      return PromotionByTransfer.run(this, epoch, e.target(), promotion.dryRun(), context);
    }
  }

  @Override
  public PromotionReply setMode(SetReplicationModeRequest request, Deadline deadline) {
    PromotionReply reply = coordinator().setMode(request, deadline.remaining());
    // The leader can be ready before the replicas that the new mode requires have started to
    // follow it. Wait for those replicas too.
    BlockingWaits.until(
        () ->
            serving
                .member()
                .map(Group::clusterStatus)
                .filter(ClusterStatus::getWritable)
                .map(ClusterStatus::getReplication)
                .filter(quorum -> quorum.getMembers() >= quorum.getDesiredMembers())
                .isPresent(),
        Deadline.after(MODE_CHANGE_TIMEOUT));
    return reply;
  }

  @Override
  public PromotionReply restore(RestoreClusterRequest request) {
    return coordinator().restore(request);
  }

  /** Answers a retry of the promotion that made this node a member, and refuses other requests. */
  @Override
  public PromoteMirrorReply promoteMirror(PromoteMirrorRequest request, Caller caller) {
    String groupId = directory.enteredGroup().map(GroupSpec::groupId).orElse("");
    try {
      return MirrorPromotionFile.read(directory.directory())
          .filter(promotion -> promotion.getGroupId().equals(groupId))
          .orElseThrow(() ->
              RequestException.refused(
                  "%s is a member of the cluster, not a mirror; to make it the leader, use `quorate leader step-down --to NODE`, or `quorate recover quorum` if the quorum is lost"
                      .formatted(profile.name())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void compact() {
    serving
        .open()
        .orElseThrow(() -> RequestException.unavailable("this node's group is not open"))
        .compact();
  }

  /** Returns the acceptor, or empty before {@link #enterLatestEpoch}. */
  Optional<PromotionAcceptor> promotionAcceptor() {
    return Optional.ofNullable(promotionAcceptor);
  }

  PromotionStepReply onPromotionRequest(PromotionStepRequest request) {
    if (request.getQuery().getRejoined()) {
      hooks.repeatPromotion();
    }
    PromotionAcceptor acceptor = promotionAcceptor;
    return acceptor == null
        ? PromotionAcceptor.busy(directory, profile.name() + " is starting")
        : acceptor.handle(request);
  }
}
