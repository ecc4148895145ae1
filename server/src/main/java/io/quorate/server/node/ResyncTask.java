package io.quorate.server.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.RestoreJob;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.group.Group;
import io.quorate.server.replication.promotion.PromotionAcceptor;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces this node's data by the leader's. It serves what it has until that is here; then its
 * group is closed and opened anew, as by a restart. Or copies a backup, for a take-over by which
 * all members go back to it.
 */
final class ResyncTask implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ResyncTask.class);
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /** Nobody wants the copy of a backup any more if nobody has asked for so long. */
  private static final Duration UNUSED = Duration.ofHours(1);

  private final Supplier<Optional<Group>> group;
  private final DataDirectory directory;
  private final NodeConfig config;
  private volatile ResyncReply state = ResyncReply.getDefaultInstance();

  /** When somebody last wanted to know how far it is. */
  private volatile long askedNanos;

  /** What is under way, or was last. */
  @GuardedBy("this")
  private ResyncRequest asked = ResyncRequest.getDefaultInstance();

  @GuardedBy("this")
  private @Nullable Thread thread;

  /**
   * @param group that is open here
   */
  ResyncTask(Supplier<Optional<Group>> group, DataDirectory directory, NodeConfig config) {
    this.group = group;
    this.directory = directory;
    this.config = config;
  }

  /** Begins or ends one if that is wanted, and tells of it. Any thread. */
  synchronized ResyncReply answer(ResyncRequest request, PromotionAcceptor seat) {
    askedNanos = System.nanoTime();
    boolean runs = state.getState().equals("running");
    if (request.getDiscard()) {
      discard();
    } else if (request.getBegin() && runs && !request.equals(asked)) {
      throw RequestException.refused(
          "something else is under way on this node: " + state.getMessage());
    } else if (request.getBegin() && !runs) {
      Group open =
          group
              .get()
              .orElseThrow(() -> RequestException.unavailable("this node's group is not open"));
      close();
      asked = request;
      if (request.getPlace().isEmpty()) {
        NodeStatus source = source(open);
        begin(
            "its data is copied from " + source.getId(), () -> run(() -> copy(open, source, seat)));
      } else {
        begin(
            "backup " + request.getBackup() + " is copied",
            () -> {
              run(() -> copy(request, open.spec().groupId()));
              discardUnused(open.spec().groupId());
            });
      }
    }
    return state.getState().equals("running") && asked.getPlace().isEmpty()
        ? withProgress(state)
        : state;
  }

  /** Tells what has come of it. */
  private interface Work {
    String run() throws IOException, InterruptedException;
  }

  @GuardedBy("this")
  private void begin(String message, Runnable work) {
    state = state("running", message);
    thread = NodeThreads.platform().name("quorate-resync").start(work);
  }

  private String copy(Group open, NodeStatus source, PromotionAcceptor seat)
      throws IOException, InterruptedException {
    open.copyFrom(source.getAddress());
    seat.reopen();
    return "it has the data of " + source.getId();
  }

  private String copy(ResyncRequest request, String groupId) throws IOException {
    String id = request.getBackup();
    String keyFile = config.backup().keyFile();
    BackupStore backups =
        BackupStore.at(
            request.getPlace(),
            keyFile.isEmpty() ? null : Path.of(keyFile),
            (doing, done, total) ->
                state = state.toBuilder().setBytesReceived(done).setBytesTotal(total).build());
    BackupManifest backup =
        backups.onNode(config.node().name()).newest("--id " + id, each -> each.id().equals(id));
    if (!backup.groupId().equals(groupId)) {
      throw RequestException.refused(
          "backup %s is of another cluster: restore it into new folders".formatted(id));
    }
    new RestoreJob(backups, backup)
        .copyTo(directory.folder(groupId).restored(), config.disk().minFreeBytes());
    return "it has backup " + id;
  }

  /** Whoever asked for the copy may have been stopped. */
  private void discardUnused(String groupId) {
    try {
      if (state.getState().equals("done")) {
        for (long left = leftNanos(); left > 0; left = leftNanos()) {
          TimeUnit.NANOSECONDS.sleep(left);
        }
        if (directory.former().isEmpty()) { // else it is being put to use
          directory.folder(groupId).discardRestored();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // another copy is wanted, or the node stops
    } catch (IOException e) {
      LOG.warn("the copy of a backup that nobody has used cannot be deleted", e);
    }
  }

  private long leftNanos() {
    return UNUSED.toNanos() - (System.nanoTime() - askedNanos);
  }

  @GuardedBy("this")
  private void discard() {
    close();
    directory
        .formed()
        .ifPresent(
            formed -> {
              try {
                directory.folder(formed.groupId()).discardRestored();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
  }

  /** Ends a copy of a backup that is under way, or waits to be used. */
  @Override
  public synchronized void close() {
    Thread copying = thread;
    if (copying != null && !asked.getPlace().isEmpty()) {
      copying.interrupt();
      try {
        copying.join(PATIENCE);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static NodeStatus source(Group open) {
    ClusterStatus cluster = open.clusterStatus();
    String self = open.status().getNodeId();
    if (cluster.getNodesCount() < 2) {
      throw RequestException.refused("this node has the only copy: there is none to replace it by");
    }
    if (open.isLeaderWrong()) {
      throw RequestException.refused(
          "the leader's data is wrong, and would be copied. First make another node lead: quorate"
              + " replication promote --node NODE");
    }
    NodeStatus leader =
        cluster.getNodesList().stream()
            .filter(node -> node.getId().equals(cluster.getLeader()))
            .findFirst()
            .orElseThrow(
                () ->
                    RequestException.unavailable("no leader is known whose data could be copied"));
    if (leader.getNodeId().equals(self)) {
      throw RequestException.refused(
          "%s leads: others copy its data, not it theirs. First make another node lead: %s"
              .formatted(
                  leader.getId(),
                  cluster.getMode().equals("consensus")
                      ? "quorate leader step-down"
                      : "quorate replication promote"));
    }
    return leader;
  }

  private void run(Work work) {
    try {
      state = state("done", work.run());
    } catch (IOException | RuntimeException e) {
      state = state("failed", String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      state = state("failed", "the node stops");
    }
    LOG.info("resync {}: {}", state.getState(), state.getMessage());
  }

  private static ResyncReply state(String state, String message) {
    return ResyncReply.newBuilder().setState(state).setMessage(message).build();
  }

  private ResyncReply withProgress(ResyncReply running) {
    return group
        .get()
        .map(Group::status)
        .map(
            now ->
                running.toBuilder()
                    .setBytesReceived(now.getBytesReceived())
                    .setBytesTotal(now.getCheckpointBytes())
                    .build())
        .orElse(running);
  }
}
