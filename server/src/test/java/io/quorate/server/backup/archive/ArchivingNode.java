package io.quorate.server.backup.archive;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.server.TestOperations;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupScheduler;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.SourceNode;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.RetainedLog;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * A fake leader with a real state, archiver and backup scheduler, which a test runs step by step.
 */
final class ArchivingNode implements ArchiveSource, AutoCloseable {
  final SourceNode data;
  final NavigableMap<Long, ShippedEntry> entries = new TreeMap<>();
  final BackupScheduler scheduler;
  final Archiver archiver;
  long term;
  boolean leader = true;
  boolean hasQuorum = true;

  /** Runs after the repository's owner was checked, and before a segment or backup is written. */
  Runnable beforeWrite = () -> {};

  private final Path directory;
  private final InstantSource clock;
  private final LocalState state;

  ArchivingNode(
      SourceNode data, Path directory, long term, NodeConfig config, InstantSource clock) {
    this.data = data;
    this.directory = directory;
    this.term = term;
    this.clock = clock;
    this.state = data.state();
    var group = new GroupSpec(groupId(), 1, List.of());
    this.scheduler =
        new BackupScheduler(
            config,
            // The high rank keeps the schedule from creating backups that nothing requested.
            () ->
                Optional.of(
                    new BackupScheduler.NodeState(data.asSource(), group, state, 1_000_000)),
            new BackupScheduler.Environment() {
              @Override
              public BackupStore open() throws IOException {
                Path key =
                    config.get(BackupSettings.KEY_FILE).isEmpty()
                        ? null
                        : Path.of(config.get(BackupSettings.KEY_FILE));
                return BackupStore.open(
                    config.get(BackupSettings.REPOSITORY), key, ProgressListener.NONE);
              }

              @Override
              public BackupJob.Result run(
                  BackupStore store, BackupJob.Source source, BackupJob.Options options)
                  throws IOException, InterruptedException {
                beforeWrite.run();
                return new BackupJob(store, data, options).run(source);
              }
            },
            clock);
    this.archiver = new Archiver(config, "n1", () -> Optional.of(this), scheduler, clock);
  }

  /** Logs and applies one put. */
  TermIndex put(String value) {
    var position = new TermIndex(term, Math.max(0, state.applied().index()) + 1);
    var put = TestOperations.put(Bytes.utf8("key/" + position.index()), Bytes.utf8(value));
    var entry = new Entry(position.index(), clock.millis(), List.of(ProposedCommand.of(put)));
    entries.put(
        position.index(),
        ShippedEntry.newBuilder()
            .setTerm(term)
            .setData(ByteString.copyFrom(EntryCodec.encode(entry)))
            .build());
    var _ = data.engine().apply(term, position.index(), entry);
    state.applied(position);
    return position;
  }

  /** Runs the archiver's threads and the scheduler until they have nothing left to do. */
  void settle() throws InterruptedException {
    archiver.archive(false);
    archiver.archive(false);
    if (!archiver.verify()) {
      scheduler.poll();
      archiver.verify();
    }
  }

  @Override
  public String groupId() {
    return data.asSource().groupId();
  }

  @Override
  public GroupDirectory directory() {
    return new GroupDirectory(directory);
  }

  @Override
  public LocalState state() {
    return state;
  }

  @Override
  public RetainedLog log() {
    return index -> Optional.ofNullable(entries.get(index));
  }

  @Override
  public OptionalLong leaderTerm() {
    return leader ? OptionalLong.of(term) : OptionalLong.empty();
  }

  @Override
  public void awaitAcknowledged() throws IOException {
    beforeWrite.run();
    if (!hasQuorum) {
      throw new IOException("no quorum");
    }
  }

  @Override
  public void close() {
    data.close();
  }
}
