package io.quorate.server.mirror;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.command.UnknownEntryVersionException;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.server.api.ReloadResult;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.repository.ArchiveChain;
import io.quorate.server.backup.restore.CompleteCopyFinder;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.config.MirrorSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.StorageSettings;
import io.quorate.server.shipping.ShippingException;
import io.quorate.server.storage.disk.DiskSpace;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.store.Checkpoint;
import io.quorate.store.StorageException;
import io.quorate.store.StorageFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances a file-based replica to the newest complete copy in its repository. It applies only the
 * new archive segments if they continue the served data, and otherwise builds a new copy of the
 * data next to it. Only one thread at a time may call {@link #load}.
 */
final class RepositoryLoader {
  private static final Logger LOG = LoggerFactory.getLogger(RepositoryLoader.class);

  private final NodeConfig config;
  private final MirrorState state;
  private final DiskSpaceMonitor disk;
  private final BooleanSupplier cancelled;
  private final LongAdder fullCopies = new LongAdder();

  RepositoryLoader(MirrorContext context, BooleanSupplier cancelled) {
    this.config = context.config();
    this.state = context.state();
    this.disk = context.disk();
    this.cancelled = cancelled;
  }

  long fullCopies() {
    return fullCopies.sum();
  }

  /** Loads the repository. The result is durable, so a restart never serves older data. */
  ReloadResult load() throws IOException {
    // After a failed write, the data must be reopened, which a full disk would prevent.
    if (disk.space() == DiskSpace.FULL && state.local().isOpen()) {
      throw RequestException.refused("the disk is full; add space to node.data_dir");
    }
    boolean openFailed = !state.local().isOpen() && state.unusableReason().isEmpty();
    if (openFailed || state.local().diskFullReason().isPresent()) {
      state.reopen();
    }

    BackupStore all =
        BackupStore.open(
                config.get(MirrorSettings.REPOSITORY),
                BackupStore.keyFile(config),
                (_, _, _) -> requireRunning())
            .onNode(config.nodeName());
    String clusterId = config.get(MirrorSettings.CLUSTER_ID);
    BackupStore store = clusterId.isEmpty() ? all : all.ofCluster(clusterId);
    TermIndex before = state.applied();
    return CompleteCopyFinder.load(store, (plan, skipped) -> load(store, plan, skipped, before));
  }

  private ReloadResult load(
      BackupStore store, RestorePlan plan, @Nullable String skipped, TermIndex before)
      throws IOException {
    boolean discarded = CompleteCopyFinder.isDiscarded(store, state.groupId(), before);
    requireSuccessor(plan, skipped, discarded);
    if (!isServing(plan) && state.hasData() && state.unusableReason().isEmpty()) {
      applySegments(store, plan);
    }
    if (!isServing(plan)) {
      copy(store, plan);
    }
    state.policies().onCaughtUp();
    // A write that was acknowledged before an entry was proposed precedes that entry in the log.
    long completeUntilMs = Math.max(plan.chain().completeUntilMs(), state.lastEntryMs());
    state.update(stored -> stored.withConfirmation(plan.target().index(), completeUntilMs));
    List<String> warnings = new ArrayList<>();
    if (skipped != null) {
      warnings.add("serving the newest complete copy, because " + skipped);
    }
    if (discarded || (!before.equals(TermIndex.NONE) && !isInHistory(before))) {
      warnings.add(
          "a restore or a forced promotion has discarded writes that this replica served at index "
              + before.index());
    }
    return new ReloadResult(
        !plan.target().equals(before),
        plan.backup().id(),
        plan.target().index(),
        plan.time().toString(),
        skipped == null,
        warnings.isEmpty() ? null : String.join("; ", warnings));
  }

  /**
   * Refuses the data of another cluster, and data that is older than what has been served.
   *
   * @param discarded whether the cluster has discarded the served data, which allows older data
   */
  private void requireSuccessor(RestorePlan plan, @Nullable String skipped, boolean discarded) {
    String advice = "To serve it anyway, restart this replica with an empty node.data_dir";
    String cluster = plan.backup().cluster();
    if (!cluster.equals(config.cluster())) {
      throw RequestException.refused(
          "it has backups of cluster \"%s\", but the cluster setting of this node is \"%s\""
              .formatted(cluster, config.cluster()));
    }
    if (state.hasData() && !plan.backup().groupId().equals(state.groupId())) {
      throw RequestException.refused(
          "its newest copy belongs to the cluster with ID %s, but this replica has the data of %s. %s"
              .formatted(plan.backup().groupId(), state.groupId(), advice));
    }
    if (!discarded && plan.target().compareTo(state.applied()) < 0) {
      throw RequestException.refused(
          "its newest complete copy, at index %d, is older than the data of this replica%s. %s"
              .formatted(
                  plan.target().index(), skipped == null ? "" : " (" + skipped + ")", advice));
    }
  }

  private boolean isServing(RestorePlan plan) {
    return state.applied().equals(plan.target()) && state.unusableReason().isEmpty();
  }

  private boolean isInHistory(TermIndex position) {
    try (StateView view = state.inspect()) {
      return view.onHistory(
          TermHistory.epochOf(position.term()), position.term(), position.index());
    }
  }

  /** Applies the segments between the served data and the plan's target, as far as possible. */
  private void applySegments(BackupStore store, RestorePlan plan) throws IOException {
    Optional<ArchiveChain> chain = CompleteCopyFinder.continuation(store, state.applied(), plan);
    if (chain.isEmpty()) {
      return;
    }
    var archive = store.archive();
    try {
      try {
        for (ArchiveChain.Link link : chain.get().links()) {
          requireRunning();
          state.apply(upTo(archive.read(link.segment()).getBatch(), link.lastIndex()));
        }
      } finally {
        var _ = state.local().query(Engine::flush);
      }
    } catch (RequestException e) {
      // A backup after the unreadable segment makes that segment unnecessary.
      if (plan.backup().index() <= state.applied().index()) {
        throw e;
      }
      LOG.info("copying backup {}, because {}", plan.backup().id(), e.error().getMessage());
    } catch (UnknownEntryVersionException e) {
      throw RequestException.refused(String.valueOf(e.getMessage()));
    } catch (StorageFullException e) {
      state.local().markDiskFull(String.valueOf(e.getMessage()));
      throw e;
    } catch (ShippingException | StorageException e) {
      state.markUnusable("applying the archive failed: " + e.getMessage());
    }
  }

  private static LogBatch upTo(LogBatch batch, long lastIndex) {
    int count = Math.toIntExact(lastIndex - batch.getPreviousIndex());
    return count == batch.getEntriesCount()
        ? batch
        : batch.toBuilder()
            .clearDigest()
            .clearEntries()
            .addAllEntries(batch.getEntriesList().subList(0, count))
            .build();
  }

  private void copy(BackupStore store, RestorePlan plan) throws IOException {
    Path copy = state.directory().restored();
    try {
      new RestoreJob(store, plan).copyTo(copy, config.get(StorageSettings.MIN_FREE_BYTES));
      state.replace(plan.backup().groupId(), Checkpoint.read(copy), () -> {});
      fullCopies.increment();
    } finally {
      state.directory().discardRestored();
    }
  }

  private void requireRunning() {
    if (cancelled.getAsBoolean()) {
      throw RequestException.unavailable("the node is shutting down");
    }
  }
}
