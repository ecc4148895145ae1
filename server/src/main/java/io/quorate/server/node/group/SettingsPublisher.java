package io.quorate.server.node.group;

import io.quorate.cluster.Settings;
import io.quorate.command.Command;
import io.quorate.engine.View;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.Consensus;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.storage.state.StateAccess;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the replicated settings (bounds of the change log, life of a session) to what the leader's
 * configuration says. They are logged, because apply depends on them: it must come to the same
 * result on every node, whatever that node's own file says.
 */
public final class SettingsPublisher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsPublisher.class);
  private static final Duration LOOK = Duration.ofSeconds(1);
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /**
   * What a client of ours may leave unacknowledged (4,096) and have in flight (10,000), with room.
   */
  private static final int SESSION_RESULTS = 16_384;

  private static final long SESSION_BYTES = 64L << 20;

  private final Consensus replicator;
  private final StateAccess replica;
  private final Proposer proposer;
  private final Supplier<Command.Configure> source;
  private final PeriodicTask thread;
  private long settledTerm = -1;
  private Command.@Nullable Configure settled;

  /**
   * @param wanted asked every second
   */
  public SettingsPublisher(
      Consensus replicator,
      StateAccess replica,
      Proposer proposer,
      Supplier<Command.Configure> wanted) {
    this.replicator = replicator;
    this.replica = replica;
    this.proposer = proposer;
    this.source = wanted;
    this.thread = new PeriodicTask("quorate-settings", LOOK, this::look);
    replicator.onLeadershipChange(thread::wake);
  }

  public static Command.Configure of(NodeConfig config) {
    return new Command.Configure(
        config.changeLog().operations(),
        config.changeLog().bytes(),
        config.changeLog().age().toMillis(),
        config.session().ttl().toMillis(),
        SESSION_RESULTS,
        SESSION_BYTES);
  }

  /** The same without the changes that are kept for feeds, which nobody needs to go on. */
  public static Command.Configure withoutChanges(Command.Configure all) {
    return new Command.Configure(
        1,
        1,
        all.changeLogAgeMs(),
        all.sessionTtlMs(),
        all.sessionMaxResults(),
        all.sessionMaxBytes());
  }

  private void look() throws Exception {
    var leadership = replicator.leadership();
    Command.Configure wanted = source.get();
    if (!leadership.ready() || (leadership.term() == settledTerm && wanted.equals(settled))) {
      return;
    }
    boolean differs;
    try (View view = replica.view()) {
      differs = differs(view.settings(), wanted);
    }
    if (differs) {
      LOG.info("replicated settings become those of this leader's configuration: {}", wanted);
      proposer
          .propose(wanted, Deadline.after(PATIENCE))
          .get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }
    settledTerm = leadership.term();
    settled = wanted;
  }

  private static boolean differs(Settings now, Command.Configure wanted) {
    return now.changeLogOperations() != wanted.changeLogOperations()
        || now.changeLogBytes() != wanted.changeLogBytes()
        || now.changeLogAgeMs() != wanted.changeLogAgeMs()
        || now.sessionTtlMs() != wanted.sessionTtlMs()
        || now.sessionMaxResults() != wanted.sessionMaxResults()
        || now.sessionMaxBytes() != wanted.sessionMaxBytes();
  }

  @Override
  public void close() {
    thread.close();
  }
}
