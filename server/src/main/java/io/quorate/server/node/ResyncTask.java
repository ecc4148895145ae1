package io.quorate.server.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.StageBackupRequest;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.backup.restore.RestorePlanner;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.StorageSettings;
import io.quorate.server.node.group.Group;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.replication.promotion.PromotionAcceptor;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces this node's data with a copy of the leader's data, on a background thread. The node
 * keeps serving its existing data until the copy is complete, and then closes and reopens its group
 * as it would on a restart.
 *
 * <p>This class also downloads the backup for an in-place restore, which is a promotion that
 * returns all members to that backup.
 */
final class ResyncTask implements AdminServices.Resync, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ResyncTask.class);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long a backup that was downloaded for a restore is kept if the restore does not proceed.
   * The time is counted from the client's last request.
   */
  private static final Duration UNUSED_BACKUP_TTL = Duration.ofHours(1);

  private final NodeServingState serving;
  private final DataDirectory directory;
  private final NodeConfig config;
  private final Supplier<PromotionAcceptor> acceptor;
  private volatile ResyncReply state = ResyncReply.getDefaultInstance();

  /**
   * The time of the last request to resync (replace) this node's data, including requests that only
   * ask for progress.
   */
  private volatile long lastRequestNanos;

  /** The backup of the current or most recent download, or null if that was the leader's data. */
  @GuardedBy("this")
  private @Nullable StageBackupRequest currentBackup;

  @GuardedBy("this")
  private @Nullable Thread thread;

  /**
   * Creates the task that replaces this node's data on request. It is idle until the first request.
   */
  ResyncTask(
      NodeServingState serving,
      DataDirectory directory,
      NodeConfig config,
      Supplier<PromotionAcceptor> acceptor) {
    this.serving = serving;
    this.acceptor = acceptor;
    this.directory = directory;
    this.config = config;
  }

  @Override
  public ResyncReply copyLeader() {
    return begin(null);
  }

  @Override
  public ResyncReply stageBackup(StageBackupRequest request) {
    if (request.getRepository().isEmpty()) {
      throw RequestException.invalid("copying a backup requires a repository");
    }
    return begin(request);
  }

  @Override
  public synchronized ResyncReply progress() {
    lastRequestNanos = System.nanoTime();
    return state.getState().equals("running") && currentBackup == null
        ? withProgress(state)
        : state;
  }

  /** Starts to download a backup or, if it is null, the leader's data, unless that has begun. */
  private synchronized ResyncReply begin(@Nullable StageBackupRequest backup) {
    lastRequestNanos = System.nanoTime();
    if (!state.getState().equals("running")) {
      Group open =
          serving
              .member()
              .orElseThrow(() -> RequestException.unavailable("this node's group is not open"));
      close();
      currentBackup = backup;
      if (backup == null) {
        PeerAddress source = source(open);
        PromotionAcceptor own = acceptor.get();
        start("copying data from " + source.name(), () -> run(() -> copy(open, source, own)));
      } else {
        start(
            "copying backup " + backup.getBackup(),
            () -> {
              run(() -> copy(backup, open.spec().groupId()));
              discardUnused(open.spec().groupId());
            });
      }
    } else if (!Objects.equals(backup, currentBackup)) {
      throw RequestException.refused(
          "another resync is in progress on this node: " + state.getMessage());
    }
    return progress();
  }

  /**
   * A download of replacement data for this node, which returns a message that describes the
   * result.
   */
  private interface CopyOperation {
    String run() throws IOException, InterruptedException;
  }

  @GuardedBy("this")
  private void start(String message, Runnable work) {
    state = state("running", message);
    thread = NodeThreads.platform().name("quorate-resync").start(work);
  }

  private String copy(Group open, PeerAddress source, PromotionAcceptor acceptor)
      throws IOException, InterruptedException {
    open.copyFrom(source.grpc());
    acceptor.reopen();
    return "copied the data of " + source.name();
  }

  private String copy(StageBackupRequest request, String groupId) throws IOException {
    String id = request.getBackup();

    BackupStore backups =
        BackupStore.open(
            request.getRepository(),
            BackupStore.keyFile(config),
            (phase, done, total) ->
                state = state.toBuilder().setBytesReceived(done).setBytesTotal(total).build());
    BackupManifest backup =
        new BackupFinder(backups.onNode(config.nodeName()))
            .newest("--id " + id, manifest -> manifest.id().equals(id));
    if (!backup.groupId().equals(groupId)) {
      throw RequestException.refused(
          "backup %s belongs to another cluster; restore it into new data directories"
              .formatted(id));
    }
    RestorePlan plan = RestorePlan.of(backup);
    var target = new TermIndex(request.getTerm(), request.getIndex());
    if (target.term() != 0 && !target.equals(plan.target())) {
      plan = RestorePlanner.atPosition(backups, backup, target);
    }
    new RestoreJob(backups, plan)
        .copyTo(
            directory.groupDirectory(groupId).restored(),
            config.get(StorageSettings.MIN_FREE_BYTES));
    return "copied backup " + id + (plan.entries() == 0 ? "" : " and replayed it to " + target);
  }

  /**
   * Deletes a backup that was downloaded for a restore if the restore does not start in time, for
   * example because the client that requested it was killed.
   */
  private void discardUnused(String groupId) {
    try {
      if (state.getState().equals("done")) {
        for (long remaining = remainingNanos(); remaining > 0; remaining = remainingNanos()) {
          TimeUnit.NANOSECONDS.sleep(remaining);
        }
        // If the node is in the middle of switching to a new primary, the restore has begun and
        // still needs the downloaded backup.
        if (directory.formerGroup().isEmpty()) {
          directory.groupDirectory(groupId).discardRestored();
        }
      }
    } catch (InterruptedException e) {
      // The wait was interrupted because a new download started or the node is shutting down.
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      LOG.warn("cannot delete the unused local copy of a backup", e);
    }
  }

  private long remainingNanos() {
    return UNUSED_BACKUP_TTL.toNanos() - (System.nanoTime() - lastRequestNanos);
  }

  @Override
  public synchronized ResyncReply discardBackup() {
    close();
    directory
        .enteredGroup()
        .ifPresent(formed -> {
          try {
            directory.groupDirectory(formed.groupId()).discardRestored();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    return progress();
  }

  /**
   * Stops the background thread if it is downloading a backup or waiting for that backup to be
   * used.
   */
  @Override
  public synchronized void close() {
    Thread copyThread = thread;
    if (copyThread != null && currentBackup != null) {
      copyThread.interrupt();
      try {
        copyThread.join(STOP_TIMEOUT);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static PeerAddress source(Group open) {
    ClusterStatus cluster = open.clusterStatus();
    String self = open.status().getNodeId();
    if (cluster.getNodesCount() < 2) {
      throw RequestException.refused("cannot resync: this node has the only copy of the data");
    }
    if (open.isLeaderWrong()) {
      throw RequestException.refused(
          "the leader's data is wrong and must not be copied; first make another node the leader:"
              + " quorate leader step-down --to NODE");
    }
    PeerAddress leader =
        cluster.getNodesList().stream()
            .filter(node -> node.getId().equals(cluster.getLeader()))
            .findFirst()
            .map(node ->
                new PeerAddress(
                    node.getNodeId(),
                    node.getId(),
                    node.getAddress(),
                    node.getRaft(),
                    node.getHttp()))
            .or(open::askForLeader)
            .orElseThrow(
                () -> RequestException.unavailable("no leader is known to copy the data from"));
    if (leader.id().equals(self)) {
      throw RequestException.refused(
          "%s is the leader and cannot be resynced; first make another node the leader: quorate leader step-down"
              .formatted(leader.name()));
    }
    return leader;
  }

  private void run(CopyOperation work) {
    try {
      state = state("done", work.run());
    } catch (IOException | RuntimeException e) {
      state = state("failed", ExceptionMessages.of(e));
    } catch (InterruptedException e) {
      state = state("failed", "the node is shutting down");
    }
    LOG.info("resync {}: {}", state.getState(), state.getMessage());
  }

  private static ResyncReply state(String state, String message) {
    return ResyncReply.newBuilder().setState(state).setMessage(message).build();
  }

  private ResyncReply withProgress(ResyncReply running) {
    return serving
        .member()
        .flatMap(Group::download)
        .map(now ->
            running.toBuilder()
                .setBytesReceived(now.bytesReceived())
                .setBytesTotal(now.bytesTotal())
                .build())
        .orElse(running);
  }
}
