package io.quorate.server.node;

import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DirectoryUsage;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaderSelection;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.bootstrap.Bootstrap;
import io.quorate.server.cluster.election.LeadershipHooks;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.config.ReplicationSettingsStore;
import io.quorate.server.node.group.Group;
import io.quorate.server.peer.PromotionClient;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.replication.promotion.ElectedLeaderException;
import io.quorate.server.replication.promotion.EpochWatcher;
import io.quorate.server.replication.promotion.PromotionAcceptor;
import io.quorate.server.replication.promotion.PromotionCoordinator;
import io.quorate.server.replication.promotion.PromotionParticipant;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.rpc.NodeHandlers;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.MirrorPromotionFile;
import io.quorate.server.storage.disk.DirectoryMeter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the administrative requests that must work even while this node's Raft group is closed.
 * These requests promote a node, resync this node's data, or access rolled-back writes and
 * replication settings. Thread-safe.
 */
final class NodeAdmin implements NodeHandlers {
  private static final Logger LOG = LoggerFactory.getLogger(NodeAdmin.class);
  private static final Duration MODE_CHANGE_TIMEOUT = Duration.ofSeconds(1);

  final RollbackStore rollbacks;
  final LeadershipHooks hooks;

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
    this.resync = resources.add(new ResyncTask(serving, directory, config));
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

  @Override
  public ReplicationSettingsStore.Reply configure(String json) {
    return configurator.configure(json);
  }

  @Override
  public RollbackReply rollbacks(RollbackRequest request, Caller caller) {
    return rollbacks.handle(request, caller, authorizer);
  }

  @Override
  public PromotionReply promote(PromotionRequest request, Caller caller) {
    if (request.getDryRun() && !request.getMode().isEmpty()) {
      throw RequestException.invalid("a mode change does not support a dry run");
    }
    // Without a term, the request would promote a replica instead of restoring the backup.
    if (request.getBackupTerm() < 0
        || (request.getBackupTerm() == 0 && request.getBackupIndex() != 0)) {
      throw RequestException.invalid(
          "a restore requires a positive backup_term; found " + request.getBackupTerm());
    }
    PromotionCoordinator promotions = promotionCoordinator;
    String cause = serving.retiredReason().orElse(null);
    // This node is still starting or has stopped serving. Report it as unavailable, so that the
    // client can retry on another node.
    if (promotions == null || cause != null) {
      throw RequestException.unavailable(cause == null ? serving.waitingFor() : cause);
    }
    if (needsConfirmation(request)) {
      authorizer.confirm(caller, commandOf(request));
    }
    PromotionReply reply;
    try {
      reply = promotions.promote(request);
    } catch (ElectedLeaderException e) {
      if (!onlyReplacesLeader(request)) {
        throw e;
      }
      Group group =
          serving.member().orElseThrow(() -> RequestException.unavailable(serving.waitingFor()));
      return PromotionByTransfer.run(group, request, e.target(), caller);
    }
    if (!request.getMode().isEmpty()) {
      // After a change of replication mode, the leader can be ready before the replicas that the
      // new mode requires have started to follow it. Wait for those replicas too.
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
    }
    return reply;
  }

  private static boolean onlyReplacesLeader(PromotionRequest request) {
    // A forced failover to any node must not depose the leader that has just been elected.
    boolean forcedFailover = request.getNode().isEmpty() && request.getAcceptLoss();
    return request.getLeaderSelection() == LeaderSelection.SAME
        && !forcedFailover
        && !request.getRecovery()
        && request.getMode().isEmpty()
        && request.getBackupTerm() == 0;
  }

  /**
   * A lossless promotion needs a quorum, and keeps every acknowledged revocation. The other members
   * do not check its caller though, so it must not weaken their durability or failover.
   */
  private static boolean needsConfirmation(PromotionRequest request) {
    return !request.getDryRun()
        && (request.getAcceptLoss()
            || request.getRecovery()
            || !request.getMode().isEmpty()
            || request.getLeaderSelection() == LeaderSelection.APPOINTED);
  }

  private static String commandOf(PromotionRequest request) {
    String acceptLoss = request.getAcceptLoss() ? " --accept-loss" : "";
    if (request.getRecovery()) {
      return "recover quorum" + acceptLoss;
    }
    if (request.getBackupTerm() > 0) {
      return restoreCommand("REPOSITORY", request.getBackupIndex());
    }
    if (request.getLeaderSelection() == LeaderSelection.APPOINTED) {
      return "replication auto-failover off";
    }
    if (request.getMode().isEmpty()) {
      String node = request.getNode();
      return CommandText.of("failover", node.isEmpty() ? "" : "--to", node, "--accept-loss");
    }
    String quorum = request.getSyncQuorum() == 0 ? "" : " --sync-quorum " + request.getSyncQuorum();
    return CommandText.of("replication", "mode", request.getMode()) + quorum + acceptLoss;
  }

  private static String restoreCommand(String repository, long index) {
    return "backup restore %s --in-place --index %d --accept-loss"
        .formatted(CommandText.quote(repository), index);
  }

  /** Answers a retry of the promotion that made this node a member, and refuses other requests. */
  @Override
  public PromoteMirrorReply promoteMirror(PromoteMirrorRequest request, Caller caller) {
    String groupId = directory.enteredGroup().map(GroupSpec::groupId).orElse("");
    try {
      return MirrorPromotionFile.read(directory.directory())
          .filter(promotion -> promotion.getGroupId().equals(groupId))
          .orElseThrow(
              () ->
                  RequestException.refused(
                      "%s is a member of the cluster, not a mirror; to make it the leader, use `quorate leader step-down --to NODE`, or `quorate recover quorum` if the quorum is lost"
                          .formatted(profile.name())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public DirectoryUsage measureDisk() {
    return disk.measure();
  }

  @Override
  public DirectoryUsage compactDisk() {
    serving
        .open()
        .orElseThrow(() -> RequestException.unavailable("this node's group is not open"))
        .compact();
    return disk.measure();
  }

  @Override
  public ResyncReply resync(ResyncRequest request, Caller caller) {
    // Without a repository, the request would replace this node's data with the leader's.
    if (request.getRepository().isEmpty()
        && (!request.getBackup().isEmpty()
            || request.getTargetTerm() != 0
            || request.getTargetIndex() != 0)) {
      throw RequestException.invalid("copying a backup requires a repository");
    }
    PromotionAcceptor acceptor = promotionAcceptor;
    if (acceptor == null || serving.retiredReason().isPresent()) {
      throw RequestException.unavailable(serving.waitingFor());
    }
    // A copy of the leader's data needs no confirmation, because it repairs a halted node.
    if (request.getDiscard()) {
      authorizer.confirm(caller, CommandText.UNKNOWN);
    } else if (!request.getRepository().isEmpty()) {
      authorizer.confirm(caller, restoreCommand(request.getRepository(), request.getTargetIndex()));
    }
    return resync.handle(request, acceptor);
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
