package io.quorate.ratis;

import io.quorate.cluster.AppliedConfiguration;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ProposedCommand;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the {@link Engine} to the Ratis state machine interface. A new instance is created each
 * time the local Raft member (a Ratis division) starts.
 *
 * <p>The engine's durable position is reported to Ratis as a snapshot without files, so Ratis
 * replays the log from the next entry and never purges beyond that position. Ratis does not take
 * snapshots automatically, and they are transferred outside of Raft. The host installs a snapshot
 * while the member is stopped, so an instance never changes its engine.
 */
public final class QuorateStateMachine extends BaseStateMachine {
  private final StateMachineHost host;

  private volatile @Nullable Engine engine;
  private volatile @Nullable DurableSnapshot durable;

  /** Whether an entry failed to apply, in which case no later entry may be applied. */
  private volatile boolean failed;

  /** The configuration entry that Ratis is applying. Accessed only by its updater thread. */
  private @Nullable AppliedConfiguration nextConfiguration;

  public QuorateStateMachine(StateMachineHost host) {
    this.host = host;
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage)
      throws IOException {
    host.starting(server.getDivision(group));
    getLifeCycle()
        .startAndTransition(() -> {
          super.initialize(server, group, storage);
          openEngine();
        });
  }

  void openEngine() throws IOException {
    Engine opened = host.open();
    engine = opened;
    TermIndex applied = opened.applied();
    if (applied.index() >= 0) {
      setLastAppliedTermIndex(
          org.apache.ratis.server.protocol.TermIndex.valueOf(applied.term(), applied.index()));
    }
    host.applied(applied, 0);
  }

  private Engine engine() {
    Engine current = engine;
    if (current == null) {
      throw new IllegalStateException("the state machine of " + getId() + " is not open");
    }
    return current;
  }

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    Message message = request.getMessage();
    TransactionContext context =
        TransactionContext.newBuilder()
            .setStateMachine(this)
            .setClientRequest(request)
            .setLogData(message.getContent())
            .setStateMachineContext(message)
            .build();
    if (message instanceof EntrySubmission submission) {
      submission.started(context);
    }
    return context;
  }

  @Override
  public TransactionContext startTransaction(LogEntryProto entry, RaftPeerRole role) {
    return TransactionContext.newBuilder()
        .setStateMachine(this)
        .setLogEntry(entry)
        .setServerRole(role)
        .build();
  }

  /**
   * Applies a committed entry. Failures are reported to the {@link StateMachineHost}, which shuts
   * down the local Raft member. This method never throws, because Ratis would then shut down the
   * member from the apply thread. That deadlocks if another thread is already shutting the member
   * down.
   */
  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    if (!failed) {
      apply(transaction);
    }
    return CompletableFuture.completedFuture(Message.EMPTY);
  }

  private void apply(TransactionContext transaction) {
    LogEntryProto logEntry = transaction.getLogEntry();
    TermIndex position = new TermIndex(logEntry.getTerm(), logEntry.getIndex());
    EntrySubmission submission =
        transaction.getStateMachineContext() instanceof EntrySubmission local ? local : null;
    if (submission == null) {
      host.awaitTurn(position.index());
    }
    Entry entry;
    try {
      entry = submission != null ? submission.entry() : decode(logEntry);
    } catch (RuntimeException e) {
      fail(position, e);
      return;
    }
    host.whenReplicated(
        position,
        submission != null && isVisibleToClients(entry),
        replicas(entry).orElse(null),
        () -> apply(position, entry, submission));
  }

  private static boolean isVisibleToClients(Entry entry) {
    for (ProposedCommand proposed : entry.commands()) {
      if (proposed.command() instanceof Command.ClientOperation
          || proposed.command() instanceof Command.ExpireLeases
          || proposed.command() instanceof Command.ExpireKeys
          || proposed.command() instanceof Command.ChangeAuth) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the new in-sync replica set if the log entry changes it. The new set takes effect
   * starting with that same entry.
   */
  public static Optional<ReplicaSet> replicas(Entry entry) {
    return entry.commands().size() == 1
            && entry.commands().getFirst().command() instanceof Command.SetReplicas(var replicas)
        ? Optional.of(replicas)
        : Optional.empty();
  }

  private void apply(TermIndex position, Entry entry, @Nullable EntrySubmission submission) {
    if (failed) {
      return;
    }
    long startNanos = System.nanoTime();
    try {
      engine()
          .apply(
              position.term(),
              position.index(),
              host.keepsData() ? entry : entry.withoutData(),
              results -> {
                if (submission != null) {
                  submission.applied(position, results, startNanos);
                }
              });
    } catch (RuntimeException | java.lang.Error e) {
      fail(position, e);
      return;
    }
    updateLastAppliedTermIndex(position.term(), position.index());
    host.applied(position, System.nanoTime() - startNanos);
  }

  private void fail(TermIndex position, Throwable cause) {
    // Apply no further entries, because skipping this one would make replicas diverge silently.
    failed = true;
    host.applyFailed(position, cause);
  }

  /** Decodes a Ratis log entry that contains state machine commands. */
  public static Entry decode(LogEntryProto entry) {
    return RatisBytes.read(entry.getStateMachineLogEntry().getLogData(), EntryCodec::decode);
  }

  /** Called for each entry without commands, after {@link #notifyConfigurationChanged}. */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    var position = new TermIndex(term, index);
    AppliedConfiguration configuration = nextConfiguration;
    nextConfiguration = null;
    host.whenReplicated(position, false, null, () -> advance(position, configuration));
  }

  private void advance(TermIndex position, @Nullable AppliedConfiguration configuration) {
    if (failed) {
      return;
    }
    try {
      if (configuration != null) {
        engine().configure(configuration);
      } else {
        engine().advance(position.term(), position.index());
      }
    } catch (RuntimeException e) {
      fail(position, e);
      return;
    }
    super.notifyTermIndexUpdated(position.term(), position.index());
    host.applied(position, 0);
  }

  // ---- Snapshots ----

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    Engine current = engine;
    if (current == null) {
      return null;
    }
    TermIndex position = current.durable();
    if (position.index() < 0) {
      return null;
    }
    // Ratis requests the latest snapshot very often, so reuse the object until the durable
    // position changes.
    DurableSnapshot cached = durable;
    if (cached == null || !cached.position.equals(position)) {
      cached = new DurableSnapshot(position);
      durable = cached;
    }
    return cached;
  }

  /**
   * Returns the last log index that is already flushed, which Ratis treats as the snapshot index.
   * Does not flush, because that would block the apply thread; a dedicated thread flushes instead.
   */
  @Override
  public long takeSnapshot() {
    return engine().durable().index();
  }

  @Override
  public void close() throws IOException {
    getLifeCycle().checkStateAndClose(this::closeEngine);
    super.close();
  }

  /**
   * Closes the engine through the {@link StateMachineHost}, which first discards any entries that
   * are still waiting to be applied.
   */
  private void closeEngine() {
    Engine last = engine;
    if (last != null) {
      host.close(last);
      engine = null;
    }
  }

  @Override
  public CompletableFuture<org.apache.ratis.server.protocol.TermIndex>
      notifyInstallSnapshotFromLeader(
          RoleInfoProto role, org.apache.ratis.server.protocol.TermIndex first) {

    TermIndex applied = engine().applied();
    if (first.getIndex() <= applied.index() + 1) {
      // No snapshot is needed, because the leader still has every entry after this node's applied
      // index. Ratis sends every new peer one install-snapshot notification regardless.
      return CompletableFuture.completedFuture(null);
    }
    // Ratis learns only of a failure. It rejects entries until then, or until the host restarts it.
    return host.fetchSnapshot(first.getIndex()).thenCompose(_ -> new CompletableFuture<>());
  }

  private record DurableSnapshot(TermIndex position) implements SnapshotInfo {
    @Override
    public org.apache.ratis.server.protocol.TermIndex getTermIndex() {
      return org.apache.ratis.server.protocol.TermIndex.valueOf(position.term(), position.index());
    }

    @Override
    public List<FileInfo> getFiles() {
      return List.of();
    }
  }

  // ---- Notifications ----

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId leader) {
    host.leaderChanged(leader.toString());
  }

  @Override
  public void notifyLeaderReady() {
    host.leaderReady();
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    host.notLeader();
  }

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    nextConfiguration =
        new AppliedConfiguration(
            new TermIndex(term, index), Bytes.wrap(configuration.toByteArray()));
    host.configurationChanged();
  }

  @Override
  public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
    host.logFailed(cause);
  }

  @Override
  public void notifyServerShutdown(RoleInfoProto role, boolean allServer) {
    if (!allServer) {
      host.divisionClosed();
    }
  }

  @Override
  public String toStateMachineLogEntryString(StateMachineLogEntryProto entry) {
    return entry.getLogData().size() + " bytes";
  }
}
