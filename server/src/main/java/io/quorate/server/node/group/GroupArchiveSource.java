package io.quorate.server.node.group;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.Deadline;
import io.quorate.server.backup.archive.ArchiveSource;
import io.quorate.server.backup.archive.Archiver;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.RetainedLog;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Connects a group to the node's {@link Archiver}: it supplies the log, keeps unarchived entries
 * from being purged, and reports the archive in the status and the metrics.
 */
final class GroupArchiveSource implements ArchiveSource {
  private static final String HOLD = "archive";
  private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration LEADER_STATUS_INTERVAL = Duration.ofSeconds(1);
  private static final Duration HOLD_INTERVAL = Duration.ofMillis(200);

  /** How long a follower keeps its own hold, so that the leader's hold can arrive first. */
  private static final Duration HANDOVER_TIME = Duration.ofSeconds(10);

  private final GroupCoreComponents core;
  private final ReadService reader;
  private final Archiver archiver;

  // After start(), only the ticker thread accesses this field.
  private Deadline handoverEnd = Deadline.after(HANDOVER_TIME);

  GroupArchiveSource(GroupCoreComponents core, ReadService reader) {
    this.core = core;
    this.reader = reader;
    this.archiver = core.node.archiver();
    if (core.config.get(BackupSettings.ARCHIVE)) {
      core.statusFields.add(status -> status.setArchive(archiver.status()));
      core.metrics
          .backups()
          .archive(archiver::status, core.config.get(BackupSettings.ARCHIVE_INTERVAL));
    }
  }

  /** Starts the background tasks. Must be called before the log can be purged. */
  void start() {
    if (core.config.get(BackupSettings.ARCHIVE)) {
      handoverEnd = Deadline.after(HANDOVER_TIME);
      updateHold();
      core.every(HOLD_INTERVAL, this::updateHold);
      core.resources.add(
          new BackgroundTask("quorate-archive-status", this::pollLeader)
              .every(LEADER_STATUS_INTERVAL));
    }
  }

  /**
   * Holds the unarchived entries unless another node is responsible for them. This does not run on
   * the archiver's thread, so the hold lasts even if a request to the repository hangs.
   */
  private void updateHold() {
    if (!core.replicator.leadership().isFollowing()) {
      handoverEnd = Deadline.after(HANDOVER_TIME);
    }
    if (handoverEnd.isPast()) {
      core.holds.release(HOLD);
    } else {
      core.holds.hold(HOLD, archiver.archivedIndex());
    }
  }

  private void pollLeader() throws IOException {
    Leadership leadership = core.replicator.leadership();
    if (leadership.isFollowing()) {
      Optional<NodeStatus> leader = core.statusOf(leadership.leader()).join();
      if (leader.isPresent()) {
        archiver.onLeaderStatus(this, leader.get().getArchive());
      }
    }
  }

  @Override
  public String groupId() {
    return core.replicator.origin().groupId();
  }

  @Override
  public GroupDirectory directory() {
    return core.directory;
  }

  @Override
  public LocalState state() {
    return core.state;
  }

  @Override
  public RetainedLog log() {
    return core.replicator.log();
  }

  @Override
  public OptionalLong leaderTerm() {
    Leadership leadership = core.replicator.leadership();
    return leadership.ready() && !core.witness
        ? OptionalLong.of(leadership.term())
        : OptionalLong.empty();
  }

  @Override
  public void awaitAcknowledged() throws IOException, InterruptedException {
    // A tentative write is acknowledged before it is committed, so a read index may not cover it.
    long tentative =
        core.replicator.commitPolicy().acknowledgesEarly()
            ? core.replicator.log().end().index()
            : 0;
    Deadline deadline = Deadline.after(CONFIRM_TIMEOUT);
    try {
      long confirmed =
          reader
              .readIndex(Consistency.LINEARIZABLE, deadline)
              .get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)
              .index();
      core.state
          .awaitApplied(Math.max(confirmed, tentative))
          .orTimeout(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)
          .get();
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("the leader cannot confirm its latest writes with a quorum", e);
    }
  }
}
